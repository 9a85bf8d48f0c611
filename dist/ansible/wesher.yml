# Joins the hosts of the group "wesher" to a mesh, and manages their settings.
# recipes.md describes the variables wesher_ticket and wesher_settings.
- name: Join a wesher mesh
  hosts: wesher
  become: true
  gather_facts: false
  vars:
    # Without pipelining, Ansible copies the ticket into a temporary file.
    ansible_pipelining: true
  tasks:
    - name: Require a ticket
      ansible.builtin.assert:
        that: wesher_ticket is defined
        fail_msg: wesher_ticket is not set; create one with `wesher invite --ticket`
        quiet: true

    - name: Create the configuration directory
      ansible.builtin.file:
        path: /etc/wesher
        state: directory
        owner: root
        mode: go-w

    - name: Write the settings
      ansible.builtin.copy:
        dest: /etc/wesher/wgoverlay.conf
        content: |
          # Ansible overwrites this file.
          {% for name, value in wesher_settings | default({}) | dictsort %}
          {{ name }} {{ [value] | flatten | join(',') }}
          {% endfor %}
        owner: root
        mode: "0644"
        validate: wesher -n -f %s

    # wesher up restarts the daemon only if it has to, so a new pid means a change.
    - name: Start wesher, or apply the settings
      ansible.builtin.shell:
        cmd: |
          pid() { cat /run/wesher/wgoverlay.pid 2>/dev/null; }
          before=$(pid)
          wesher up --invitation-file - >&2 || exit
          [ "$(pid)" = "$before" ] || echo started
        stdin: "{{ wesher_ticket }}"
      no_log: true
      register: wesher_up
      changed_when: wesher_up.stdout == "started"
      failed_when: false

    # no_log also hides the error messages of the task above.
    - name: Report why wesher failed
      ansible.builtin.fail:
        msg: "{{ wesher_up.stderr }}"
      when: not ansible_check_mode and wesher_up.rc != 0
