x-drover:
  version: "7"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: TLS
      label: HTTPS
      description: With "redirect", HTTP requests are redirected to HTTPS.
      type: enum
      options: [redirect, "true", "false"]
      default: redirect
    - variable: DB_PASSWORD
      label: Database password
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  wordpress:
    image: wordpress:7-apache
    restart: unless-stopped
    depends_on:
      db:
        condition: service_healthy
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${DB_PASSWORD:?}
    volumes:
      - site:/var/www/html
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1/wp-includes/version.php"]
      interval: 10s
      timeout: 5s
      start_period: 2m
    labels:
      io.drover.lb.wordpress.host: ${HOST:?}
      io.drover.lb.wordpress.port: "80"
      io.drover.lb.wordpress.tls: ${TLS:-redirect}
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

  db:
    image: mariadb:12.3
    restart: unless-stopped
    stop_grace_period: 1m
    environment:
      MARIADB_DATABASE: wordpress
      MARIADB_USER: wordpress
      MARIADB_PASSWORD: ${DB_PASSWORD:?}
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
      MARIADB_AUTO_UPGRADE: "1"
    volumes:
      - db:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 10s
      timeout: 5s
      start_period: 2m
    labels:
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

volumes:
  site:
  db:
