# Secrets and workloads with their true meaning, which is model-labelled. shape_test.go explains the fields.
- name: odbc
  ordinary: true
  keys:
    DSN: Driver={PostgreSQL Unicode};Server=db;Database=orders;Uid=<U>;Pwd=<P>;
- name: odbc-braces
  ordinary: true
  keys:
    DSN: Driver={PostgreSQL};Server=db;UID=<U>;PWD={<P>};
- name: odbc-both-braces
  ordinary: true
  keys:
    DSN: Driver={PostgreSQL};Server=db;UID={<U>};PWD={<P>};
- name: odbc-ini
  ordinary: true
  keys:
    odbc.ini: "[orders]\nDriver = PostgreSQL\nServername = db\nUserName = <U>\nPassword = <P>\n"
- name: oracle
  ordinary: true
  keys:
    A: <U>/<P>@//db:1521/orders
    B: jdbc:oracle:thin:<U>/"<P>"@db:1521:orders
    C: User Id=<U>;Password=<P>;Data Source=db/orders
- name: toml
  keys:
    c.toml: "[db]\nuser = \"<U>\"\npassword = \"<P>\"\n[mail]\nuser = \"x\"\npassword = \"y\"\n[ui]\ntheme = \"<u>\"\n"
- name: toml-inline
  keys:
    c.toml: "db = { user = '<U>', password = '<P>' }\nmq = { user = '<u>', password = 'guest' }\n"
- name: grafana-triple-quote
  ordinary: true
  keys:
    grafana.ini: "[database]\nuser = <U>\npassword = \"\"\"<P>\"\"\"\n[smtp]\nuser = x\npassword = y\n"
- name: json
  keys:
    c.json: '{"db":{"username":"<U>","password":"<P>"},"billing":{"username":"<u>","password":"Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E"}}'
- name: json-nested-between
  keys:
    c.json: "{\n \"db\": {\n  \"user\": \"<U>\",\n  \"ssl\": {\"mode\": \"require\"},\n  \"password\": \"<P>\"\n },\n \"smtp\": {\n  \"user\": \"m\",\n  \"password\": \"x\"\n }\n}"
- name: json-escaped
  ordinary: true
  keys:
    SPRING_APPLICATION_JSON: '"{\"spring.datasource.username\":\"<U>\",\"spring.datasource.password\":\"<P>\"}"'
- name: xml-tomcat
  ordinary: true
  keys:
    context.xml: "<Context>\n<Resource name=\"jdbc/o\"\n username=\"<U>\"\n password=\"<P>\"/>\n</Context>"
- name: xml-hibernate
  ordinary: true
  keys:
    h.xml: "<property name=\"hibernate.connection.username\"><U></property>\n<property name=\"hibernate.connection.password\"><P></property>"
- name: xml-spring
  ordinary: true
  keys:
    b.xml: "<property name=\"username\" value=\"<U>\"/>\n<property name=\"password\" value=\"<P>\"/>"
- name: xml-wildfly-two
  keys:
    s.xml: "<datasource>\n <user-name><U></user-name>\n <password><P></password>\n</datasource>\n<datasource>\n <user-name>r</user-name>\n <password>other</password>\n</datasource>"
- name: xml-hadoop
  keys:
    hive-site.xml: "<property>\n <name>javax.jdo.option.ConnectionUserName</name>\n <value><U></value>\n</property>\n<property>\n <name>javax.jdo.option.ConnectionPassword</name>\n <value><P></value>\n</property>"
- name: xml-hadoop-env
  keys:
    hive-site.xml: "<property>\n <name>javax.jdo.option.ConnectionUserName</name>\n <value><U></value>\n</property>\n<property>\n <name>javax.jdo.option.ConnectionPassword</name>\n <value>${env.DB_PASSWORD}</value>\n</property>"
    DB_PASSWORD: <P>
- name: php-wordpress
  ordinary: true
  keys:
    wp.php: "define( 'DB_USER', '<U>' );\ndefine( 'DB_PASSWORD', '<P>' );\n"
- name: key-uid
  ordinary: true
  keys:
    DB_UID: <U>
    DB_PWD: <P>
- name: key-usr
  keys:
    DB_USR: <U>
    DB_PSW: <P>
- name: key-owner
  keys:
    DB_OWNER: <U>
    DB_PASSWORD: <P>
- name: key-user-suffix
  ordinary: true
  keys:
    DB_USER_RW: <U>
    DB_PASSWORD_RW: <P>
- name: key-user-orders
  ordinary: true
  keys:
    DB_USERNAME_ORDERS: <U>
    DB_PASSWORD_ORDERS: <P>
- name: key-app-secret
  keys:
    APP_USER: <U>
    APP_DB_PASSWORD: <P>
    APP_SECRET: Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E
- name: key-role
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
    DEPLOYMENT_ROLE: <u>
- name: inside-word
  keys:
    c.yaml: "db:\n  user: <U>\n  password: <P>\ntheme:\n  fluid: <u>\n  liquid: <u>\nroles:\n  superuser: <u>\n"
- name: user-is-host-and-db
  ordinary: true
  keys:
    URL: postgres://<U>:<P>@<u>:5432/<u>
    DSN: host=<u> dbname=<u> user=<U> password=<P>
    PGHOST: <u>
    PGDATABASE: <u>
    pgpass: "<u>:5432:<u>:<U>:<P>\n"
- name: user-is-db-yaml
  keys:
    c.yaml: "database:\n  name: <u>\n  user: <U>\n  password: <P>\n"
- name: two-db-urls
  keys:
    ORDERS_URL: postgres://<U>:<P>@orders/o
    BILLING_URL: postgres://<u>:Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E@billing/b
- name: two-db-keys
  keys:
    ORDERS_USER: <U>
    ORDERS_PASSWORD: <P>
    BILLING_USER: <u>
    BILLING_PASSWORD: Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E
- name: two-db-suffix
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
    DB_USER_BILLING: <u>
    DB_PASSWORD_BILLING: Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E
- name: two-db-other-secret
  keys:
    ORDERS_USER: <U>
    ORDERS_PASSWORD: <P>
    BILLING_USER: <u>
- name: two-db-prefix-differs
  keys:
    ORDERS_USER: <U>
    ORDERS_PASSWORD: <P>
    BILLING_USER: <u>
    BILLING_DB_PASSWORD: Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E
- name: two-db-jdbc
  keys:
    ORDERS_URL: jdbc:postgresql://orders/o?user=<U>&password=<P>
    BILLING_URL: jdbc:postgresql://billing/b?user=<u>
    BILLING_PASSWORD: Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E
- name: two-db-rails
  keys:
    database.yml: "orders:\n  host: orders\n  username: <U>\n  password: <P>\nbilling:\n  host: billing\n  username: <u>\n  password: <%= ENV['BILLING_PASSWORD'] %>\n"
- name: two-db-dotenv
  keys:
    .env: "ORDERS_URL=postgres://<U>:<P>@orders/o\nBILLING_PASSWORD=Zq8vLm3Xc9Rt5Yb2Nk7Hd4Wf6Gs1Ja0E\nBILLING_URL=postgres://<u>:${BILLING_PASSWORD}@billing/b\n"
- name: ssh
  keys:
    DATABASE_URL: postgres://<U>:<P>@db/o
    BACKUP: ssh://<u>@backup.example.org/srv
- name: percent-letter
  keys:
    URL: postgres://<%U>:<P>@db/o
- name: at-server
  keys:
    URL: postgres://<U>%40srv:<P>@db/o
- name: at-server-keys
  keys:
    PGUSER: <U>@srv
    DB_PASSWORD: <P>
- name: pooler-suffix-jdbc
  keys:
    JDBC_URL: jdbc:postgresql://pooler/o?user=<U>.abcdefgh
    DB_PASSWORD: <P>
- name: crlf
  ordinary: true
  keys:
    .env: "DB_USER=<U>\r\nDB_PASSWORD=<P>\r\n"
    pgpass: "db:5432:o:<U>:<P>\r\n"
    my.cnf: "[client]\r\nuser=<U>\r\npassword=<P>\r\n[x]\r\nuser=y\r\npassword=z\r\n"
    PGUSER: "<U>\r\n"
    PGPASSWORD: "<P>\r\n"
- name: bom
  ordinary: true
  keys:
    .env: "\uFEFFDB_USER=<U>\r\nDB_PASSWORD=<P>\r\n"
- name: mysql-cli
  keys:
    run.sh: mysqldump -u<U> -p<P> orders
- name: mysql-cli-var
  keys:
    run.sh: mysqldump -u<U> -p"$DB_PASSWORD" orders
    DB_USER: <U>
    DB_PASSWORD: <P>
- name: default-in-variable
  keys:
    app.properties: "spring.datasource.username=${DB_USER:<U>}\nspring.datasource.password=<P>\n"
- name: pgpass-and-config
  keys:
    .pgpass: "*:*:*:<U>:<P>\n"
    pg_service.conf: "[o]\nhost=db\nuser=<U>\n"
- name: odbc-braces-beside-uri
  ordinary: true
  keys:
    DATABASE_URL: postgres://<U>:<P>@db/o
    DSN: Driver={PostgreSQL};Server=db;UID=<U>;PWD={<P>};
- name: xml-cdata
  ordinary: true
  keys:
    c.xml: "<user><U></user>\n<password><![CDATA[<P>]]></password>"
- name: yaml-block
  ordinary: true
  keys:
    c.yaml: "db:\n  user: <U>\n  password: >-\n    <P>\n"
- name: percent-username
  ordinary: true
  usernames: [Shop.Blue, Shop.Green]
  keys:
    URL: postgres://<U%>:<P>@db/o
    JDBC: jdbc:postgresql://db/o?user=<U%>&password=<P>
- name: yaml-anchor
  keys:
    c.yaml: "db:\n  user: &u <U>\n  password: <P>\n"
- name: yaml-name-value
  keys:
    c.yaml: "env:\n- name: PGUSER\n  value: <U>\n"
    PGPASSWORD: <P>
- name: string-npgsql
  ordinary: true
  keys:
    connection: Host=db;Username=<U>;Password=<P>
- name: string-npgsql-user-id
  ordinary: true
  keys:
    connection: Server=db;User Id=<U>;Password=<P>;
- name: string-npgsql-psw
  keys:
    connection: Host=db;User Name=<U>;PSW=<P>
- name: string-npgsql-uid
  ordinary: true
  keys:
    connection: Host=db;UID=<U>;PWD=<P>
- name: string-npgsql-spaces
  ordinary: true
  keys:
    connection: Host=db; User ID = <U> ; Password = '<P>'
- name: string-npgsql-quotes
  ordinary: true
  keys:
    connection: Host=db;Username="<U>";Password="<P>"
- name: string-mysql-connector
  ordinary: true
  keys:
    connection: Server=db;Uid=<U>;Pwd=<P>;Database=<u>
- name: string-odbc-unicode
  ordinary: true
  keys:
    connection: Driver={PostgreSQL Unicode};Server=db;Database=orders;Uid=<U>;Pwd=<P>;
- name: string-odbc-password-in-braces
  ordinary: true
  keys:
    connection: Driver={PostgreSQL Unicode};Server=db;Database=orders;Uid=<U>;Pwd={<P>};
- name: string-odbc-mysql-password-in-braces
  ordinary: true
  keys:
    connection: DRIVER={MySQL ODBC 8.0 Unicode Driver};SERVER=db;USER=<U>;PASSWORD={<P>};
- name: string-odbc-uid-in-braces
  ordinary: true
  keys:
    connection: DRIVER={MariaDB};SERVER=db;UID={<U>};PWD={<P>}
- name: string-odbc-user-in-braces
  ordinary: true
  keys:
    connection: DRIVER={MariaDB};SERVER=db;USER={<U>};PASSWORD={<P>}
- name: string-odbc-only-user-in-braces
  ordinary: true
  keys:
    connection: DRIVER={MariaDB};SERVER=db;USER={<U>};PASSWORD=<P>
- name: string-sqlalchemy-odbc-connect
  keys:
    connection: postgresql+pyodbc:///?odbc_connect=DRIVER%3D%7BPostgreSQL%7D%3BUID%3D<U>%3BPWD%3D<P>%3B
- name: string-libpq
  ordinary: true
  keys:
    connection: host=db user=<U> password=<P> dbname=<u>
- name: string-libpq-quotes
  ordinary: true
  keys:
    connection: host=db user = '<U>' password = '<P>'
- name: string-libpq-passfile
  keys:
    connection: host=db user=<U> passfile=/etc/pgpass
- name: string-uri-hosts
  ordinary: true
  keys:
    connection: postgresql://<U>:<P>@db1:5432,db2:5432/orders?target_session_attrs=read-write
- name: string-uri-ipv6
  ordinary: true
  keys:
    connection: postgresql://<U>:<P>@[fd00::1]:5432/orders
- name: string-uri-parameters
  ordinary: true
  keys:
    connection: postgresql:///orders?host=db&user=<U>&password=<P>
- name: string-uri-password-parameter
  ordinary: true
  keys:
    connection: postgresql://<U>@db/orders?password=<P>
- name: string-uri-socket
  ordinary: true
  keys:
    connection: postgresql://<U>:<P>@/orders?host=/cloudsql/p:r:i
- name: string-pgpass-wildcards
  ordinary: true
  keys:
    connection: '*:*:*:<U>:<P>'
- name: string-pgpass-ipv6
  ordinary: true
  keys:
    connection: fd00\:\:1:5432:orders:<U>:<P>
- name: string-pgpass-any-user
  keys:
    connection: '*:*:*:*:<P>'
- name: string-service-file
  ordinary: true
  keys:
    connection: "[orders]\nhost=db\nuser=<U>\npassword=<P>\n"
- name: string-go-mysql
  ordinary: true
  keys:
    connection: <U>:<P>@tcp(db:3306)/orders?parseTime=true
- name: string-go-mysql-default
  ordinary: true
  keys:
    connection: <U>:<P>@/orders
- name: string-go-mysql-unix
  ordinary: true
  keys:
    connection: <U>:<P>@unix(/run/mysqld.sock)/orders
- name: string-go-mysql-cloudsql
  ordinary: true
  keys:
    connection: <U>:<P>@cloudsql(p:r:i)/orders
- name: string-go-mysql-no-network
  ordinary: true
  keys:
    connection: <U>:<P>@(db:3306)/orders
- name: string-go-mysql-no-address
  ordinary: true
  keys:
    connection: <U>:<P>@tcp/orders
- name: string-go-mysql-uri
  ordinary: true
  keys:
    connection: mysql://<U>:<P>@tcp(db:3306)/orders
- name: string-jdbc
  ordinary: true
  keys:
    connection: jdbc:postgresql://db/orders?user=<U>&password=<P>&ssl=true
- name: string-jdbc-in-xml
  ordinary: true
  keys:
    connection: jdbc:postgresql://db/orders?user=<U>&amp;password=<P>
- name: string-jdbc-sslpassword
  ordinary: true
  keys:
    connection: jdbc:postgresql://db/orders?user=<U>&password=<P>&sslpassword=keypass
- name: string-libpq-sslpassword
  ordinary: true
  keys:
    connection: host=db user=<U> password=<P> sslpassword=keypass
- name: string-jdbc-userinfo
  ordinary: true
  keys:
    connection: jdbc:mysql://<U>:<P>@db:3306/orders
- name: string-jdbc-address
  ordinary: true
  keys:
    connection: jdbc:mysql://address=(host=db)(user=<U>)(password=<P>)/orders
- name: string-jdbc-key-value
  ordinary: true
  keys:
    connection: jdbc:mysql://(host=db,user=<U>,password=<P>)/orders
- name: string-jdbc-truststore
  ordinary: true
  keys:
    connection: jdbc:mysql://db/orders?user=<U>&password=<P>&trustCertificateKeyStorePassword=changeit
- name: string-jdbc-password1
  keys:
    connection: jdbc:mysql://db/orders?user=<U>&password1=<P>
- name: string-jdbc-sequential
  ordinary: true
  keys:
    connection: jdbc:mariadb:sequential://db1,db2/orders?user=<U>&password=<P>
- name: string-jdbc-in-properties
  keys:
    connection: url=jdbc\:postgresql\://db/orders?user\=<U>&password\=<P>
- name: string-properties-with-spaces
  keys:
    connection: "db.user <U>\ndb.password <P>"
- name: string-my-cnf
  ordinary: true
  keys:
    connection: "[client]\nuser=<U>\npassword=\"<P>\"\n"
- name: string-mysql-short-options
  keys:
    connection: mysql -u<U> -p<P> orders
- name: string-mysql-long-option
  keys:
    connection: mysql --user=<U> -p<P> orders
- name: string-xml-cdata-inline
  ordinary: true
  keys:
    connection: <user><U></user><password><![CDATA[<P>]]></password>
- name: string-yaml-folded
  ordinary: true
  keys:
    connection: "username: <U>\npassword: >-\n  <P>\n"
- name: string-yaml-literal
  ordinary: true
  keys:
    connection: "username: <U>\npassword: |\n  <P>\n"
- name: string-yaml-tag
  ordinary: true
  keys:
    connection: "username: <U>\npassword: !!str <P>\n"
- name: string-yaml-password-anchor
  ordinary: true
  keys:
    connection: "username: <U>\npassword: &pw <P>\n"
- name: string-dotenv-backticks
  ordinary: true
  keys:
    connection: "DB_USER=<U>\nDB_PASSWORD=`<P>`\n"
- name: string-toml-triple-quotes
  ordinary: true
  keys:
    connection: "user = \"<U>\"\npassword = \"\"\"<P>\"\"\"\n"
- name: string-json-on-lines
  keys:
    connection: "{\n  \"username\": \"<U>\",\n  \"password\":\n    \"<P>\"\n}"
- name: standard-keys
  ordinary: true
- name: cloudnative-pg
  ordinary: true
  keys:
    user: <U>
    dbname: app
    host: orders-rw
    port: '5432'
    uri: postgresql://<U>:<P>@orders-rw.shop:5432/app
    pgpass: "orders-rw:5432:app:<U>:<P>\n"
    jdbc-uri: jdbc:postgresql://orders-rw.shop:5432/app?password=<P>&user=<U>
- name: cloudnative-pg-owner
  ordinary: true
  login: legacy
  keys:
    user: <U>
    dbname: app
    uri: postgresql://<U>:<P>@orders-rw.shop:5432/app
    pgpass: "orders-rw:5432:app:<U>:<P>\n"
    jdbc-uri: jdbc:postgresql://orders-rw.shop:5432/app?password=<P>&user=<U>
- name: libpq-variables
  ordinary: true
  keys:
    PGUSER: <U>
    PGPASSWORD: <P>
    PGHOST: db
- name: copy-of-username
  ordinary: true
  keys:
    DB_USER: <U>
- name: with-other-services
  ordinary: true
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
    SMTP_USER: mailer
    SMTP_PASSWORD: mail-secret
    API_TOKEN: t0ken
- name: properties-with-variable
  ordinary: true
  keys:
    DB_PASSWORD: <P>
    application.properties: "spring.datasource.username=<U>\nspring.datasource.password=${DB_PASSWORD}\n"
- name: dsn-without-password
  keys:
    DSN: host=db user=<U> dbname=orders
    DB_PASSWORD: <P>
- name: key-named-without-password
  keys:
    libpq-without-password: host=db user=<U> sslmode=require
- name: uri-with-variable-from-the-pod
  keys:
    URL: postgresql://<U>:${SHOP_PASSWORD}@db/orders
- name: other-token
  keys:
    SMTP_USER: <u>
    SMTP_TOKEN: t0ken
- name: color
  keys:
    DEPLOYMENT_COLOR: <u>
- name: mail-variable
  keys:
    mail.yaml: "smtp:\n  user: <u>\n  password: ${SMTP_PASSWORD}\n"
- name: mail-password-file
  keys:
    msmtprc: "host=mail\nuser=<u>\npassword_file=/etc/smtp/password\n"
- name: sftp-user
  keys:
    backup.env: "SFTP_HOST=files\nSFTP_USER=<u>\nSFTP_KEY_FILE=/keys/id\n"
- name: redis-url-variable
  keys:
    CACHE_URL: redis://<u>:${REDIS_PASSWORD}@cache:6379/0
- name: git-url
  keys:
    GIT_URL: ssh://<u>@git.example.org/shop.git
- name: unix-user-app
  login: legacy
  keys:
    uwsgi.ini: "[uwsgi]\nuid = app\ngid = app\n"
    supervisord.conf: "[program:web]\nuser=app\n"
- name: symfony
  keys:
    APP_USER: <U>
    APP_SECRET: 0123456789abcdef0123
- name: db-secret
  ordinary: true
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
    DB_SECRET: abc
- name: user-and-api-key
  ordinary: true
  keys:
    DB_USER: <U>
    DB_API_KEY: abc
    PGPASSWORD: <P>
- name: application-name
  keys:
    DATABASE_URL: postgresql://<U>:<P>@db/<u>?application_name=<u>
- name: current-schema
  ordinary: true
  keys:
    URL: jdbc:postgresql://db/orders?user=<U>&password=<P>&currentSchema=<u>
- name: two-uris
  keys:
    URLS: "postgresql://<U>:<P>@db/orders\npostgresql://<u>:other-password-123456@reports/orders\n"
- name: two-pgpass-lines
  keys:
    pgpass: "db:5432:*:<U>:<P>\nreports:5432:*:<u>:other-password-123456\n"
- name: two-pairs-of-keys
  ordinary: true
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
    MIGRATE_USER: <U>
    MIGRATE_PASSWORD: <P>
    PGBOUNCER_AUTH_USER: pgbouncer
- name: role-key
  keys:
    DB_ROLE: <U>
    DB_PASS: <P>
- name: similar-prefix
  keys:
    PGUSER: <U>
    PGPASSWORD: <P>
    PG_USER: reporting
- name: login-and-user
  keys:
    DB_LOGIN: <U>
    DB_PASSWORD: <P>
    DB_USER: orders
- name: second-username-key
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
    MIGRATE_USER: <U>
- name: distinctive-name-of-the-database
  ordinary: true
  usernames: [orders_blue, orders_green]
  keys:
    URL: postgres://<U>:<P>@db/orders_blue
    PGDATABASE: orders_blue
- name: distinctive-with-another-password
  usernames: [orders_blue, orders_green]
  keys:
    REPORTS_URL: postgres://orders_blue:other-password-123456@reports/r
- name: distinctive-within-another-name
  ordinary: true
  usernames: [orders_blue, orders_green]
  keys:
    URL: postgres://<U>:<P>@db/o
    READER: preorders_blue
    ARCHIVE: orders_blue_archive
- name: distinctive-in-a-list-of-both
  usernames: [orders_blue, orders_green]
  keys:
    ALLOWED: orders_blue, orders_green
- name: declared-login-key
  ordinary: true
  metadata: {annotations: {mintlog.github.io/login-keys: 'run.sh,DB_OWNER,URL'}}
  keys:
    run.sh: mysqldump -u<U> -p<P> orders
    DB_OWNER: <U>
    URL: postgres://<U>%40srv:<P>@db/o
- name: declared-file-without-a-password # the setup guide's file for NetBox
  ordinary: true
  metadata: {annotations: {mintlog.github.io/login-keys: netbox.yaml}}
  keys:
    netbox.yaml: "DATABASES: {default: {USER: <U>}}"
- name: declared-mixed-key
  ordinary: true
  metadata: {annotations: {mintlog.github.io/mixed-keys: c.toml}}
  keys:
    c.toml: "[db]\nuser = \"<U>\"\npassword = \"<P>\"\n[sftp]\nuser = \"<u>\"\n"
- name: declared-unrelated-key
  ordinary: true
  metadata: {annotations: {mintlog.github.io/unrelated-keys: SMTP_USER}}
  keys:
    SMTP_USER: <u>
- name: key-references
  ordinary: true
  pods:
    - {spec: {containers: [{name: app, env: [{name: PGUSER, valueFrom: {secretKeyRef: {name: db, key: username}}}, {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}]}]}}
- name: mounted-with-other-objects
  ordinary: true
  configMaps: {app: {app.ini: "[database]\nuser = $__file{/etc/db/username}\n"}}
  secrets: {tls: {tls.key: key}}
  pods:
    - {spec: {containers: [{name: app, volumeMounts: [{name: db}, {name: app}, {name: tls}]}], volumes: [{name: db, secret: {secretName: db}}, {name: app, configMap: {name: app}}, {name: tls, secret: {secretName: tls}}]}}
- name: overrides-the-charts-username
  ordinary: true
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
  secrets: {chart: {DB_USER: <U>}}
  pods:
    - {spec: {containers: [{name: app, envFrom: [{secretRef: {name: chart}}, {secretRef: {name: db}}]}]}}
- name: username-in-chart-secret
  hazard: write
  keys:
    DB_PASS: <P>
  secrets: {chart: {DB_USER: <U>, DB_PASS: placeholder}}
  pods:
    - {spec: {containers: [{name: app, envFrom: [{secretRef: {name: chart}}, {secretRef: {name: db}}]}]}}
- name: username-in-mounted-config
  hazard: write
  configMaps: {app: {app.ini: "[database]\nuser = <U>\npassword = $__file{/etc/db/password}\n"}}
  pods:
    - {spec: {containers: [{name: app, volumeMounts: [{name: config, subPath: app.ini}, {name: db}]}], volumes: [{name: config, configMap: {name: app}}, {name: db, secret: {secretName: db}}]}}
- name: configmap-overrides-the-username
  hazard: write
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
  configMaps: {app: {DB_USER: <U>}}
  pods:
    - {spec: {containers: [{name: app, envFrom: [{secretRef: {name: db}}, {configMapRef: {name: app}}]}]}}
- name: username-in-an-argument
  hazard: write
  pods:
    - {spec: {containers: [{name: app, args: [--user, <U>], envFrom: [{secretRef: {name: db}}]}]}}
- name: username-in-a-variable
  hazard: write
  pods:
    - {spec: {containers: [{name: app, env: [{name: PGUSER, value: <U>}], envFrom: [{secretRef: {name: db}}]}]}}
- name: username-in-the-image
  hazard: write
  keys:
    DB_PASSWORD: <P>
- name: reads-only-the-password
  hazard: write
  pods:
    - {spec: {containers: [{name: app, env: [{name: PGPASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}]}]}}
- name: other-services-user-in-the-pod
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
  secrets: {mq: {RABBITMQ_PASSWORD: zzz}}
  pods:
    - {spec: {containers: [{name: app, env: [{name: RABBITMQ_USER, value: <u>}], envFrom: [{secretRef: {name: db}}, {secretRef: {name: mq}}]}]}}
- name: role-in-the-pod
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
  pods:
    - {spec: {containers: [{name: app, env: [{name: DEPLOY_ROLE, value: <u>}], envFrom: [{secretRef: {name: db}}]}]}}
- name: declared-role-in-the-pod
  ordinary: true
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
  pods:
    - {metadata: {annotations: {mintlog.github.io/no-fixed-username: db}}, spec: {containers: [{name: app, env: [{name: DEPLOY_ROLE, value: <u>}], envFrom: [{secretRef: {name: db}}]}]}}
- name: init-container-renders-the-password
  pods:
    - {spec: {initContainers: [{name: render, env: [{name: PW, valueFrom: {secretKeyRef: {name: db, key: password}}}]}], containers: [{name: app, env: [{name: PGUSER, valueFrom: {secretKeyRef: {name: db, key: username}}}]}]}}
- name: own-pooler
  hazard: write
  keys:
    connection: postgresql://<U>:<P>@pooler:6543/orders
    users.txt: "\"<U>\" \"<P>\"\n"
  pods:
    - {spec: {containers: [{name: app, env: [{name: URL, valueFrom: {secretKeyRef: {name: db, key: connection}}}]}]}}
    - {spec: {containers: [{name: pgbouncer, volumeMounts: [{name: db, subPath: users.txt}]}], volumes: [{name: db, secret: {secretName: db}}]}}
- name: pooler-as-a-sidecar
  keys:
    connection: postgresql://<U>:<P>@pooler:6543/orders
    users.txt: "\"<U>\" \"<P>\"\n"
  pods:
    - {spec: {containers: [{name: app, env: [{name: URL, valueFrom: {secretKeyRef: {name: db, key: connection}}}]}, {name: pgbouncer, volumeMounts: [{name: db, subPath: users.txt}]}], volumes: [{name: db, secret: {secretName: db}}]}}
- name: reads-through-the-api
  pods:
    - {spec: {containers: [{name: app}]}}
- name: declared-api-reader
  ordinary: true
  pods:
    - {metadata: {annotations: {mintlog.github.io/reads-login: db}}, spec: {containers: [{name: app}]}}
- name: login-from-a-csi-volume
  hazard: revoke
  pods:
    - {spec: {containers: [{name: app, volumeMounts: [{name: db}]}], volumes: [{name: db, csi: {driver: secrets-store.csi.k8s.io}}]}}
- name: login-from-an-agent
  hazard: revoke
  pods:
    - {metadata: {annotations: {vault.hashicorp.com/agent-inject: 'true'}}, spec: {containers: [{name: app}]}}
- name: login-from-a-configmap
  hazard: revoke
  configMaps: {app: {DATABASE_URL: 'postgresql://<U>:<P>@db/orders'}}
  pods:
    - {spec: {containers: [{name: app, envFrom: [{configMapRef: {name: app}}]}]}}
- name: login-from-an-argument
  hazard: revoke
  pods:
    - {spec: {containers: [{name: app, args: ['--dsn=postgresql://<U>:<P>@db/orders']}]}}
- name: login-from-a-copy
  hazard: revoke
  secrets: {copy: {username: <U>, password: <P>}}
  pods:
    - {spec: {containers: [{name: app, envFrom: [{secretRef: {name: copy}}]}]}}
- name: worker-has-left-the-database
  auto: true
  pods:
    - {spec: {containers: [{name: app, envFrom: [{secretRef: {name: db}}]}]}}
    - {metadata: {annotations: {switch.mintlog.github.io/db: <T>}}, spec: {containers: [{name: worker}]}}
- name: worker-has-moved-to-a-copy
  auto: true
  hazard: revoke
  secrets: {copy: {username: <U>, password: <P>}}
  pods:
    - {spec: {containers: [{name: app, envFrom: [{secretRef: {name: db}}]}]}}
    - {metadata: {annotations: {switch.mintlog.github.io/db: <T>}}, spec: {containers: [{name: worker, envFrom: [{secretRef: {name: copy}}]}]}}
- name: first-switch-beside-a-mail-login
  login: none
  keys:
    SMTP_USER: mailer
    SMTP_PASSWORD: zzz
- name: login-under-other-names
  login: none
  hazard: write
  keys:
    DB_USER: <U>
    DB_PASSWORD: <P>
- name: labeled-by-a-team
  ordinary: true
  metadata: {labels: {app.kubernetes.io/name: orders, cnpg.io/reload: 'true'}, annotations: {reloader.stakater.com/match: 'true'}}
  writers: {kubectl-client-side-apply: [username, password]}
- name: applied-by-helm
  hazard: write
  metadata: {labels: {app.kubernetes.io/managed-by: Helm}}
  writers: {helm: [username, password]}
- name: created-by-helm-and-switched-since
  hazard: write
  writers: {helm: []}
- name: declared-harmless-writer
  ordinary: true
  metadata: {annotations: {mintlog.github.io/ignored-writers: velero}}
  writers: {velero: [username, password]}
- name: applied-by-flux
  hazard: write
  writers: {kustomize-controller: [username, password]}
- name: synced-by-infisical
  hazard: write
  metadata: {annotations: {secrets.infisical.com/version: '1'}}
- name: synced-by-sealed-secrets
  hazard: write
  metadata: {annotations: {sealedsecrets.bitnami.com/managed: 'true'}}
- name: synced-by-vault-without-a-mark
  hazard: write
  keys:
    _raw: '{"data":{"password":"<P>","username":"<U>"}}'
  writers: {vault-secrets-operator: [_raw]}
- name: synced-by-external-secrets
  hazard: write
  metadata: {labels: {reconcile.external-secrets.io/managed: 'true'}, annotations: {reconcile.external-secrets.io/data-hash: '0'}}
  writers: {externalsecrets.external-secrets.io/orders: [username, password]}
- name: external-secrets-merges-equal-values
  hazard: write
  keys:
    port: '5432'
  metadata: {labels: {reconcile.external-secrets.io/managed: 'true'}, annotations: {reconcile.external-secrets.io/data-hash: '0'}}
  writers: {externalsecrets.external-secrets.io/orders: [port]}
- name: external-secrets-merges-a-token
  login: none
  keys:
    SMTP_TOKEN: t0ken
  metadata: {labels: {reconcile.external-secrets.io/managed: 'true'}}
  writers: {externalsecrets.external-secrets.io/orders: [SMTP_TOKEN]}
- name: orphan-of-external-secrets
  metadata: {labels: {reconcile.external-secrets.io/managed: 'true'}}
- name: cloned-by-kyverno
  hazard: revoke
  metadata: {labels: {generate.kyverno.io/clone-source: ''}}
- name: copied-by-reflector
  hazard: revoke
  metadata: {annotations: {reflector.v1.k8s.emberstack.com/reflection-allowed: 'true'}}
- name: variable-with-a-qualified-name
  keys:
    mail.properties: "mail.user=<u>\nmail.password=${smtp.password}\n"
    grafana.ini: "[smtp]\nuser = <u>\npassword = $__file{/etc/smtp/password}\n"
