---
- name: Create a single-use join token
  ansible.builtin.command:
    argv: [drover, api, /drover/join-tokens, --data, '{"ValidFor": "15m"}']
  delegate_to: "{{ drover_first_host }}"
  register: drover_created_token
  changed_when: false
  no_log: true

- name: Install the node
  ansible.builtin.include_tasks: install.yml
  vars:
    drover_cluster_arguments: [--join, "{{ (drover_created_token.stdout | from_json).Addresses[0] }}"]
    drover_token: "{{ (drover_created_token.stdout | from_json).Token }}"

- name: Revoke the join token
  ansible.builtin.command:
    argv: [drover, node, token, rm, "{{ (drover_created_token.stdout | from_json).ID }}"]
  delegate_to: "{{ drover_first_host }}"
  changed_when: false
