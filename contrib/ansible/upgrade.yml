---
- name: Upgrade drover one node at a time
  hosts: drover
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  pre_tasks:
    - name: Require that all nodes are up
      ansible.builtin.command:
        argv: [docker, -H, "unix:///run/drover/docker.sock", node, ls, --format, "{{ '{{.Status}}' }}"]
      register: drover_statuses
      until: drover_statuses.rc == 0 and 'Down' not in drover_statuses.stdout_lines
      retries: 10
      delay: 2
      changed_when: false
  roles:
    # Every host is in the cluster already, so none needs a join token.
    - role: drover
      vars:
        drover_first_host: "{{ inventory_hostname }}"
