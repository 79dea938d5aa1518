services:
  worker:
    image: busybox
    command: sleep 1d
    init: true
    deploy:
      mode: global
