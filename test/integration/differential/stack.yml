services:
  web:
    image: busybox
    command: sleep 1d
    init: true
    environment:
      GREETING: ${GREETING:-hello}
    ports: ["8080:80"]
    secrets: [key]
    configs: [page]
  worker:
    image: busybox
    command: sleep 1d
    init: true
    deploy:
      mode: global
secrets:
  key:
    file: variables.env
configs:
  page:
    file: variables.env
