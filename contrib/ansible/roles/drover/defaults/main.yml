---
# The package: a file on the control machine, or a URL. Empty keeps the installed version.
drover_package: ""
# Run droverd as a container. drover_package then names its image.
drover_container: false
# The SHA-256 of the package. A URL needs this, or a file URL.sha256.
drover_sha256: ""
# The host that creates the cluster, and through which the others join.
drover_first_host: "{{ ansible_play_hosts_all[0] }}"
# The IP address or interface on which the other nodes reach this one.
drover_advertise: ""
# The subnets to which the cluster's ports are opened in ufw or firewalld.
drover_open_ports: []
drover_labels: {}
# Keys of /etc/drover/droverd.yml.
drover_settings: {}
drover_install_docker: true
# Turn on the web UI of a new cluster. "docker drover user reset admin" then prints a sign-in link.
drover_web: false
# The unlock key, if the cluster uses autolock.
drover_unlock_key: ""
