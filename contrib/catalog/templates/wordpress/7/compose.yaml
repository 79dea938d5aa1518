x-drover:
  version: "7"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes. To change it later, first change the addresses in the settings of WordPress.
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
    - variable: UPLOAD_MB
      label: Largest upload in MB
      type: int
      default: 64
      min: 2
      max: 1024
      required: true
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
      UPLOAD_LIMIT: ${UPLOAD_MB:-64}M
    configs:
      - source: uploads
        target: /usr/local/etc/php/conf.d/uploads.ini
    volumes:
      - site:/var/www/html
    healthcheck:
      # The site's pages respond with 503 while WordPress updates itself, so the check does not use them.
      test:
        - CMD-SHELL
        - >-
          curl -fsS -o /dev/null http://127.0.0.1/wp-includes/version.php &&
          php -r 'new mysqli(getenv("WORDPRESS_DB_HOST"), getenv("WORDPRESS_DB_USER"),
          getenv("WORDPRESS_DB_PASSWORD"), getenv("WORDPRESS_DB_NAME"));'
      interval: 10s
      timeout: 5s
      retries: 9 # long enough for a restart of the database
      start_period: 2m
    labels:
      io.drover.lb.wordpress.host: ${HOST:?}
      io.drover.lb.wordpress.port: "80"
      io.drover.lb.wordpress.tls: ${TLS:-redirect}
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}
      io.drover.snapshot.group: wordpress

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
      io.drover.snapshot.group: wordpress

configs:
  uploads:
    file: ./uploads.ini

volumes:
  site:
  db:
