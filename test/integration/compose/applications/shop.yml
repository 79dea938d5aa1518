# nginx, an API, PostgreSQL and Redis, with no label of drover's. Compose and `docker stack deploy` both read it.
version: "3.8"
services:
  web:
    image: standin/nginx
    init: true
    ports: ["8080:80"]
    command:
      - sh
      - -c
      - |
        echo 'daemon off; pid /tmp/pid; user nobody nogroup; events {} http { access_log off;
          client_body_temp_path /tmp; proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp;
          scgi_temp_path /tmp; resolver 127.0.0.11 valid=1s ipv6=off;
          server { location / { set $$api api; proxy_connect_timeout 1s; proxy_pass http://$$api; } } }' >/tmp/nginx.conf
        exec nginx -e stderr -c /tmp/nginx.conf
  api:
    image: standin/postgres
    init: true
    environment: {VERSION: "${VERSION}", PGHOST: db, PGUSER: postgres, PGCONNECT_TIMEOUT: "2"}
    command:
      - sh
      - -c
      - |
        mkdir -p /tmp/cgi-bin && cd /tmp/cgi-bin
        printf '#!/bin/sh\necho; psql -qAtc "INSERT INTO orders VALUES ($$QUERY_STRING) RETURNING id"\n' >add
        printf '#!/bin/sh\necho; psql -qAtc "SELECT id FROM orders"\n' >list
        printf '#!/bin/sh\necho; echo INCR visits | nc -w1 cache 6379\n' >visit
        chmod +x * && exec httpd -f -h /tmp
  db:
    image: standin/postgres
    stop_signal: SIGINT
    environment: {VERSION: "${VERSION}", PGDATA: /data/pg}
    volumes: ["rows:/data"]
    command:
      - sh
      - -c
      - |
        if [ ! -e $$PGDATA ]; then
          chown postgres /data
          su postgres -c "initdb --auth=trust --no-locale && echo 'CREATE TABLE orders (id int)' | postgres --single postgres"
          echo "host all all all trust" >>$$PGDATA/pg_hba.conf
        fi
        exec su postgres -c "exec postgres -h '*' -k /tmp"
  cache:
    image: standin/redis
    command: redis-server --protected-mode no --appendonly yes --dir /data
    volumes: ["visits:/data"]
volumes:
  rows:
  visits:
