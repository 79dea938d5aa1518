---
- name: Install drover and form a cluster
  hosts: drover
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles: [drover]
