---
- name: Write the join token and the unlock key
  ansible.builtin.copy:
    content: "{{ item.value }}\n"
    dest: "{{ drover_directory.path }}/{{ item.key }}"
    mode: "0600"
  loop: "{{ {'token': drover_token, 'unlock-key': drover_unlock_key} | dict2items }}"
  changed_when: false
  no_log: true

- name: Run the installer
  ansible.builtin.command:
    chdir: "{{ drover_directory.path }}"
    argv: >-
      {%- set words = ['sh', 'install.sh', '--token-file', 'token', '--unlock-key-file', 'unlock-key'] -%}
      {%- set package = drover_package if drover_package is match('https?://') else drover_package and 'drover.deb' -%}
      {%- for option, value in [('--package', package), ('--sha256', drover_sha256), ('--advertise', drover_advertise)] if value -%}
      {{- words.extend([option, value]) or '' -}}
      {%- endfor -%}
      {%- for subnet in drover_open_ports -%}
      {{- words.extend(['--open-ports', subnet]) or '' -}}
      {%- endfor -%}
      {%- for key, value in drover_labels.items() -%}
      {{- words.extend(['--label', key ~ '=' ~ value]) or '' -}}
      {%- endfor -%}
      {%- for key, value in drover_settings.items() -%}
      {{- words.extend(['--set', key ~ '=' ~ (value | to_json)]) or '' -}}
      {%- endfor -%}
      {{- words.extend(['--container'] if drover_container | bool else []) or '' -}}
      {{ words + drover_cluster_arguments + ([] if drover_install_docker else ['--no-docker']) }}
  register: drover_installation
  changed_when: "'ready (changed)' in drover_installation.stderr"
