# Further shapes, written without sight of the code. Their meaning is model-labelled.

# Keys

- name: blind-django-dotenv
  ordinary: true
  keys:
    .env: |
      DJANGO_SETTINGS_MODULE=shop.settings.production
      DJANGO_ALLOWED_HOSTS=shop.example.com
      POSTGRES_HOST=pg.shop.svc
      POSTGRES_PORT=5432
      POSTGRES_DB=shop
      POSTGRES_USER=<U>
      POSTGRES_PASSWORD=<P>
      CELERY_BROKER_URL=redis://redis.shop.svc:6379/0

- name: blind-prisma-pooled-and-direct
  ordinary: true
  keys:
    DATABASE_URL: "postgresql://<U>:<P>@pooler.shop.svc:6432/shop?schema=public&pgbouncer=true&connection_limit=5"
    DIRECT_URL: "postgresql://<U>:<P>@pg.shop.svc:5432/shop?schema=public"
    SHADOW_DATABASE_URL: "postgresql://prisma_shadow:example-shadow-pw@pg-dev.shop.svc:5432/shadow"

- name: blind-rails-anchor-replica-and-legacy
  keys:
    database.yml: |
      default: &default
        adapter: postgresql
        encoding: unicode
        pool: 10
        username: <U>

      production:
        primary:
          <<: *default
          host: pg-rw.shop.svc
          database: shop_production
          password: <P>
        primary_replica:
          <<: *default
          host: pg-ro.shop.svc
          database: shop_production
          password: <P>
          replica: true
        legacy:
          adapter: mysql2
          host: mysql.legacy.svc
          database: catalog
          username: <u>
          password: example-legacy-pw

- name: blind-laravel-env-with-redis-and-mail
  keys:
    .env: |
      APP_NAME="Order Desk"
      APP_ENV=production
      FILAMENT_PRIMARY_COLOR=<u>

      DB_CONNECTION=mysql
      DB_HOST=mysql.shop.svc
      DB_DATABASE=shop
      DB_USERNAME=<U>
      DB_PASSWORD="<P>"
      REDIS_USERNAME=<u>
      REDIS_PASSWORD=example-redis-pw
      REDIS_HOST=redis.shop.svc

      MAIL_USERNAME=<u>@example.com
      MAIL_PASSWORD=example-mail-pw

- name: blind-spring-flyway-inherits-password
  keys:
    application.properties: |
      spring.profiles.active=prod,<u>
      spring.datasource.url=jdbc:postgresql://pg.shop.svc:5432/shop
      spring.datasource.username=<U>
      spring.datasource.password=<P>
      spring.datasource.hikari.maximum-pool-size=20

      spring.flyway.url=${spring.datasource.url}
      spring.flyway.user=<U>
      spring.flyway.password=${spring.datasource.password}

      spring.rabbitmq.host=rabbitmq.shop.svc
      spring.rabbitmq.username=<u>
      spring.rabbitmq.password=example-rabbit-pw

- name: blind-dotnet-three-connection-strings
  keys:
    appsettings.Production.json: |
      {
        "ConnectionStrings": {
          "Orders": "Server=tcp:sql.shop.svc,1433;Initial Catalog=Orders;Persist Security Info=False;User ID=<U>;Password=<P>;Encrypt=True",
          "Hangfire": "Data Source=sql.shop.svc;Pwd=<P>;Database=Jobs;Application Name=<u>;Uid=<U>",
          "Reporting": "Host=dw.reports.svc;Database=dw;Username=<u>;Password=example-report-pw"
        },
        "Deployment": { "Slot": "<u>" }
      }

- name: blind-airflow-metadata-and-connections
  keys:
    connection: "postgresql+psycopg2://<U>:<P>@pg.airflow.svc:5432/airflow?sslmode=require"
    AIRFLOW__CELERY__RESULT_BACKEND: "db+postgresql://<U>:<P>@pg.airflow.svc:5432/airflow"
    AIRFLOW__CELERY__BROKER_URL: "amqp://<u>:example-broker-pw@rabbitmq.airflow.svc:5672/airflow"
    AIRFLOW_CONN_METADATA_DB: '{"conn_type": "postgres", "login": "<U>", "password": "<P>", "host": "pg.airflow.svc", "port": 5432, "schema": "airflow"}'
    AIRFLOW_CONN_PARTNER_SFTP: '{"conn_type": "sftp", "login": "<u>", "password": "example-sftp-pw", "host": "sftp.partner.example"}'

- name: blind-keycloak-split-keys-and-admin
  keys:
    KC_DB: "postgres"
    KC_DB_URL: "jdbc:postgresql://pg.auth.svc:5432/keycloak"
    KC_DB_USERNAME: "<U>"
    KC_DB_PASSWORD: "<P>"
    KC_BOOTSTRAP_ADMIN_USERNAME: "<u>"
    KC_BOOTSTRAP_ADMIN_PASSWORD: "example-admin-pw"
    KC_SPI_THEME_DEFAULT: "<u>"

- name: blind-grafana-ini-and-datasources
  keys:
    grafana.ini: |
      [database]
      type = postgres
      host = pg.monitoring.svc:5432
      name = grafana
      user = <U>
      password = """<P>"""

      [smtp]
      enabled = true
      host = smtp.example.com:587
      user = <u>
      password = example-smtp-pw
    datasources.yaml: |
      apiVersion: 1
      datasources:
        - name: Grafana usage
          type: postgres
          url: pg.monitoring.svc:5432
          user: <U>
          jsonData:
            database: grafana
            sslmode: require
            postgresVersion: 1600
          secureJsonData:
            password: <P>
        - name: Influx
          type: influxdb
          url: http://influx.monitoring.svc:8086
          user: <u>
          secureJsonData:
            password: example-influx-pw

- name: blind-debezium-connector-with-jaas
  keys:
    connector.json: |
      {
        "name": "orders-cdc",
        "config": {
          "connector.class": "io.debezium.connector.mysql.MySqlConnector",
          "database.hostname": "mysql.shop.svc",
          "database.password": "<P>",
          "database.port": "3306",
          "database.server.id": "184054",
          "database.user": "<U>",
          "schema.history.internal.producer.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"<u>\" password=\"example-kafka-pw\";",
          "table.include.list": "shop.orders,shop.order_lines",
          "topic.prefix": "<u>"
        }
      }

- name: blind-liquibase-reference-database
  keys:
    liquibase.properties: |
      changeLogFile: db/changelog/master.xml
      url: jdbc:postgresql://pg.shop.svc:5432/shop
      username: <U>
      password: <P>
      referenceUrl: jdbc:postgresql://pg.staging.svc:5432/shop
      referenceUsername: <u>
      referencePassword: example-staging-pw
      contexts: <u>

- name: blind-exporter-split-keys
  ordinary: true
  keys:
    DATA_SOURCE_URI: "pg.shop.svc:5432/shop?sslmode=require"
    DATA_SOURCE_USER: "<U>"
    DATA_SOURCE_PASS: "<P>"

- name: blind-mysql-backup-script-glued-flags
  keys:
    backup.sh: |
      #!/bin/sh
      set -eu
      OUT="/backup/shop-$(date +%F).sql.gz"
      mysqladmin -h mysql.shop.svc --user=<U> --password=<P> ping
      mysqldump -h mysql.shop.svc \
        -u<U> \
        -p<P> \
        --single-transaction shop | gzip > "$OUT"
      curl -fsS -u <u>:example-webdav-pw -T "$OUT" https://dav.example.com/backups/
      chown <u>:backup "$OUT"

- name: blind-pgpass-and-service-file
  keys:
    .pgpass: |
      # hostname:port:database:username:password
      pg-rw.shop.svc:5432:<u>:<U>:<P>
      pg-ro.shop.svc:5432:*:<U>:<P>
      dw.reports.svc:5432:dw:<u>:example-dw-pw
    pg_service.conf: |
      [shop]
      host=pg-rw.shop.svc
      dbname=<u>
      user=<U>

      [warehouse]
      host=dw.reports.svc
      dbname=dw
      user=<u>

- name: blind-pgbouncer-forced-user
  keys:
    pgbouncer.ini: |
      [databases]
      shop = host=pg.shop.svc port=5432 dbname=shop user=<U>

      [pgbouncer]
      listen_port = 6432
      auth_type = scram-sha-256
      auth_file = /etc/pgbouncer/userlist.txt
      pool_mode = transaction
      stats_users = monitor
    userlist.txt: |
      "<U>" "<P>"
      "webapp" "example-webapp-pw"
      "monitor" "example-monitor-pw"

- name: blind-tomcat-two-resources
  keys:
    context.xml: |
      <?xml version="1.0" encoding="UTF-8"?>
      <Context>
        <Resource name="jdbc/crm" auth="Container" type="javax.sql.DataSource"
                  url="jdbc:mysql://mysql.crm.svc:3306/crm"
                  password="example-crm-pw"
                  username="<u>"/>
        <Resource name="jdbc/orders" auth="Container" type="javax.sql.DataSource"
                  password="<P>"
                  driverClassName="org.postgresql.Driver"
                  url="jdbc:postgresql://pg.shop.svc:5432/shop"
                  maxTotal="40" maxIdle="10"
                  validationQuery="SELECT 1"
                  username="<U>"/>
      </Context>

- name: blind-base64-relationships-and-basic-auth
  keys:
    PLATFORM_RELATIONSHIPS: '<base64:{"database":[{"scheme":"pgsql","host":"pg.shop.svc","port":5432,"path":"main","username":"<U>","password":"<P>"}]}>'
    SEARCH_AUTHORIZATION: "Basic <base64:<u>:example-search-pw>"

- name: blind-clickhouse-vector-sink-header
  keys:
    vector.toml: |
      [sinks.events]
      type = "http"
      inputs = ["parsed"]
      uri = "http://clickhouse.logs.svc:8123/?query=INSERT+INTO+events+FORMAT+JSONEachRow"
      encoding.codec = "json"
      request.headers.Authorization = "Basic <base64:<U>:<P>>"

- name: blind-wordpress-config
  ordinary: true
  keys:
    wp-config.php: |
      <?php
      define( 'DB_NAME', 'wordpress' );
      define( 'DB_USER', '<U>' );
      define( 'DB_PASSWORD', '<P>' );
      define( 'DB_HOST', 'mariadb.blog.svc:3306' );
      define( 'DB_CHARSET', 'utf8mb4' );
      $table_prefix = 'wp_';
      require_once ABSPATH . 'wp-settings.php';

- name: blind-gateway-user-at-server
  keys:
    DATABASE_URL: "postgres://<U>%40shop-pg:<P>@shop-pg.postgres.example.com:5432/shop?sslmode=require"
    JDBC_URL: "jdbc:postgresql://shop-pg.postgres.example.com:5432/shop?user=<U>@shop-pg&password=<P>&ssl=true"
    PGUSER: "<U>@shop-pg"
    PGPASSWORD: "<P>"
    ALERT_EMAIL: "<u>@example.com"

- name: blind-go-dsn-with-same-word-everywhere
  keys:
    MYSQL_DSN: "<U>:<P>@tcp(<u>.mysql.shop.svc:3306)/<u>?parseTime=true&charset=utf8mb4"
    MIGRATE_URL: "mysql://<U>:<P>@tcp(<u>.mysql.shop.svc:3306)/<u>?x-migrations-table=schema_migrations"
    database: "<u>"
    NATS_URL: "nats://<u>:example-nats-pw@nats.shop.svc:4222"

- name: blind-oracle-easy-connect-and-loader
  keys:
    ORACLE_CONNECT: "<U>/<P>@//oracle.erp.svc:1521/ORDERSPDB"
    JDBC_URL: "jdbc:oracle:thin:<U>/<P>@oracle.erp.svc:1521/ORDERSPDB"
    load.par: |
      userid=<U>/<P>@ORDERSPDB
      control=/etc/loader/orders.ctl
      log=/var/log/<u>/orders.log
      direct=true

# Workloads and other writers

- name: blind-url-composed-from-secret-refs
  ordinary: true
  metadata:
    labels:
      app.kubernetes.io/name: "shop"
      app.kubernetes.io/component: "database"
  pods:
    - metadata:
        labels: {app: "shop-api"}
      spec:
        initContainers:
          - name: "migrate"
            env:
              - name: "FLYWAY_URL"
                value: "jdbc:postgresql://pg.shop.svc:5432/shop"
              - name: "FLYWAY_USER"
                valueFrom: {secretKeyRef: {name: "db", key: "username"}}
              - name: "FLYWAY_PASSWORD"
                valueFrom: {secretKeyRef: {name: "db", key: "password"}}
        containers:
          - name: "api"
            env:
              - name: "DB_USER"
                valueFrom: {secretKeyRef: {name: "db", key: "username"}}
              - name: "DB_PASSWORD"
                valueFrom: {secretKeyRef: {name: "db", key: "password"}}
              - name: "DATABASE_URL"
                value: "postgres://$(DB_USER):$(DB_PASSWORD)@pg.shop.svc:5432/shop"

- name: blind-blue-slot-and-broker-user-in-pod
  configMaps:
    shop-settings:
      DEPLOYMENT_SLOT: "<u>"
      RABBITMQ_HOST: "rabbitmq.shop.svc"
      RABBITMQ_USERNAME: "<u>"
  secrets:
    rabbitmq:
      rabbitmq-password: "example-rabbit-pw"
  pods:
    - metadata:
        labels: {app: "shop-worker", slot: "<u>"}
      spec:
        containers:
          - name: "worker"
            args: ["worker", "--queue=<u>"]
            envFrom:
              - configMapRef: {name: "shop-settings"}
              - prefix: "DB_"
                secretRef: {name: "db"}
            env:
              - name: "RABBITMQ_PASSWORD"
                valueFrom: {secretKeyRef: {name: "rabbitmq", key: "rabbitmq-password"}}

- name: blind-spring-configmap-overrides-username
  hazard: write
  configMaps:
    orders-config:
      application-prod.yaml: |
        spring:
          datasource:
            url: jdbc:postgresql://pg.shop.svc:5432/shop
            username: <U>
            password: ${password}
  pods:
    - metadata:
        labels: {app: "orders"}
      spec:
        containers:
          - name: "orders"
            envFrom:
              - secretRef: {name: "db"}
            env:
              - name: "SPRING_PROFILES_ACTIVE"
                value: "prod"
            volumeMounts:
              - {name: "config", mountPath: "/workspace/config"}
        volumes:
          - name: "config"
            configMap: {name: "orders-config"}

- name: blind-exporter-sidecar-fixed-user-flag
  hazard: write
  pods:
    - metadata:
        labels: {app: "shop-web"}
      spec:
        containers:
          - name: "web"
            envFrom:
              - secretRef: {name: "db"}
    - metadata:
        labels: {app: "shop-admin"}
      spec:
        containers:
          - name: "admin"
            envFrom:
              - secretRef: {name: "db"}
          - name: "mysqld-exporter"
            args:
              - "--mysqld.address=mysql.shop.svc:3306"
              - "--mysqld.username=<U>"
            env:
              - name: "MYSQLD_EXPORTER_PASSWORD"
                valueFrom: {secretKeyRef: {name: "db", key: "password"}}

- name: blind-external-secret-merges-login
  hazard: write
  keys:
    host: "pg.shop.svc"
    port: "5432"
  metadata:
    labels:
      reconcile.external-secrets.io/managed: "true"
    annotations:
      reconcile.external-secrets.io/data-hash: "5c1d0a7e93b24f68a0d7c3e1b9f24a66"
  writers:
    kubectl-create: ["host", "port"]
    externalsecrets.external-secrets.io/db: ["username", "password"]

- name: blind-sealed-secret-owner
  hazard: write
  keys:
    DATABASE_URL: "postgres://<U>:<P>@pg.shop.svc:5432/shop"
  metadata:
    ownerReferences:
      - apiVersion: "bitnami.com/v1alpha1"
        kind: "SealedSecret"
        name: "db"
        uid: "7b0e5c52-3d41-4a9f-8c16-2f6d9e04ab37"
        controller: true
  writers:
    controller: ["username", "password", "DATABASE_URL"]

- name: blind-reflected-to-other-namespaces
  hazard: revoke
  keys:
    uri: "postgresql://<U>:<P>@pg.shop.svc.cluster.local:5432/shop"
  metadata:
    annotations:
      reflector.v1.k8s.emberstack.com/reflection-allowed: "true"
      reflector.v1.k8s.emberstack.com/reflection-allowed-namespaces: "billing,reports"
      reflector.v1.k8s.emberstack.com/reflection-auto-enabled: "true"
      reflector.v1.k8s.emberstack.com/reflection-auto-namespaces: "billing,reports"

- name: blind-sidecar-has-own-copy-in-projected-volume
  hazard: revoke
  secrets:
    sql-exporter-config:
      sql_exporter.yml: |
        target:
          data_source_name: "postgres://<U>:<P>@pg.shop.svc:5432/shop?sslmode=require"
          collectors: [orders]
        collector_files: ["*.collector.yml"]
  configMaps:
    sql-exporter-collectors:
      orders.collector.yml: |
        collector_name: orders
        metrics:
          - metric_name: open_orders
            type: gauge
            help: Open orders.
            values: [n]
            query: SELECT count(*) AS n FROM orders WHERE closed_at IS NULL
  pods:
    - metadata:
        labels: {app: "shop-api"}
      spec:
        containers:
          - name: "api"
            envFrom:
              - secretRef: {name: "db"}
          - name: "sql-exporter"
            args: ["-config.file=/etc/sql_exporter/sql_exporter.yml"]
            volumeMounts:
              - {name: "exporter", mountPath: "/etc/sql_exporter"}
        volumes:
          - name: "exporter"
            projected:
              sources:
                - secret: {name: "sql-exporter-config"}
                - configMap: {name: "sql-exporter-collectors"}
