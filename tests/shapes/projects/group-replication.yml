# MySQL's Group Replication with a single primary, as under an InnoDB Cluster. The script starts the group.
x-member: &member
  image: ${IMAGE_mysql}
  dns: 127.0.0.1
  dns_opt: ["timeout:1", "attempts:1"]
  environment: {MYSQL_ROOT_PASSWORD: "${PASSWORD}", MYSQL_DATABASE: shop}
  command:
    - bash
    - -c
    - |
      set -- --basedir=/usr --plugin-dir=/usr/lib/plugin --datadir=/var/lib/mysql --socket=/tmp/mysql.sock \
        --innodb-buffer-pool-size=32M --innodb-redo-log-capacity=8M --innodb-flush-method=nosync \
        --innodb-doublewrite=0 --mysqlx=0 --skip-name-resolve
      printf '%s\n' 'SET sql_log_bin = 0;' "CREATE USER root@'%' IDENTIFIED BY '$$MYSQL_ROOT_PASSWORD';" \
        "GRANT ALL ON *.* TO root@'%';" "CREATE DATABASE $$MYSQL_DATABASE;" >/tmp/first.sql
      [ -d /var/lib/mysql/mysql ] || mysqld "$$@" --initialize-insecure --init-file=/tmp/first.sql
      rm -f /tmp/mysql.sock.lock
      exec mysqld "$$@" --server-id=$${HOSTNAME#db} --report-host=$$HOSTNAME --gtid-mode=ON --enforce-gtid-consistency \
        --plugin-load-add=group_replication.so --group-replication-group-name=6b0e5c1a-7f42-4d39-9c55-2a8d1e3f4b60 \
        --group-replication-start-on-boot=OFF --group-replication-local-address=$$HOSTNAME:33061 \
        --group-replication-group-seeds=db1:33061,db2:33061,db3:33061 --group-replication-recovery-get-public-key=ON \
        --group-replication-member-expel-timeout=0 --group-replication-message-cache-size=134217728

services:
  db1: {<<: *member, hostname: db1}
  db2: {<<: *member, hostname: db2}
  db3: {<<: *member, hostname: db3}
