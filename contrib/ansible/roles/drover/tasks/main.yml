---
- name: Create a private directory
  ansible.builtin.tempfile:
    state: directory
  register: drover_directory
  changed_when: false

- name: Install drover
  block:
    - name: Copy the installer and the package
      ansible.builtin.copy:
        src: "{{ item.src }}"
        dest: "{{ drover_directory.path }}/{{ item.dest }}"
        mode: "0600"
      loop:
        - { src: install.sh, dest: install.sh }
        - { src: "{{ drover_package }}", dest: drover.deb }
      when: item.src | length > 0 and item.src is not match('https?://')
      changed_when: false

    - name: Install the first node
      ansible.builtin.include_tasks: install.yml
      vars:
        drover_cluster_arguments: "{{ ['--init'] if drover_web | bool else ['--init', '--no-web'] }}"
        drover_token: ""
      when: inventory_hostname == drover_first_host

    - name: Join the other nodes
      ansible.builtin.include_tasks: join.yml
      when: inventory_hostname != drover_first_host

  always:
    - name: Remove the private directory
      ansible.builtin.file:
        path: "{{ drover_directory.path }}"
        state: absent
      changed_when: false
