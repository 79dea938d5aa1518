# A Traefik of the user's own, as its documentation sets it up. PROVIDER is docker or swarm.
version: "3.8"
services:
  traefik:
    image: traefik:v3
    command:
      - --global.checknewversion=false
      - --global.sendanonymoususage=false
      - --providers.${PROVIDER}.exposedbydefault=false
      - --entrypoints.web.address=:80
      - --entrypoints.websecure.address=:443
    ports: ["80:80", "443:443"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
  shop:
    image: busybox
    init: true
    command: httpd -f -h /etc
    labels: &route
      traefik.enable: "true"
      traefik.http.routers.shop.rule: Host(`shop.example`)
      traefik.http.routers.secure.rule: Host(`shop.example`)
      traefik.http.routers.secure.tls: "true"
      traefik.http.services.shop.loadbalancer.server.port: "80"
    deploy:
      replicas: 3
      labels: *route
