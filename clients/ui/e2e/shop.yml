# The stack that the browser tests use. Every image is the lab's busybox.
services:
  web:
    image: busybox
    init: true
    command:
      [sh, -c, 'httpd -h /etc; while :; do echo "GET /cart 200 $$((RANDOM % 90 + 3))ms"; sleep 2; done']
    networks: [front]
    labels:
      io.drover.lb.shop.host: shop.example
    deploy:
      replicas: 3
      resources:
        reservations: { cpus: "0.1", memory: 256M }
  api:
    image: busybox
    init: true
    command:
      [
        sh,
        -c,
        'httpd -h /etc; while :; do echo "{\"level\":\"info\",\"message\":\"order stored\",\"order\":$$RANDOM}"; sleep 3; done',
      ]
    environment:
      DATABASE_HOST: db
      DATABASE_PASSWORD: not-shown
    networks: [front, back]
    labels:
      io.drover.lb.api.host: shop.example
      io.drover.lb.api.path: /api
    deploy:
      replicas: 2
  db:
    image: busybox
    init: true
    command: [sh, -c, 'printf "\033[32mready\033[0m to accept connections\n"; exec sleep 1d']
    networks: [back]
    volumes: ["data:/data"]
    labels:
      io.drover.snapshot.schedule: 1h
      io.drover.policy.from: service=api 5432
networks:
  front:
  back:
volumes:
  data:
