# After examples/compose-replication.yml of github.com/MariaDB/mariadb-docker: a primary and a replica, and no published
# port. Nothing promotes the replica, which is not read-only either.
x-server: &server
  image: ${IMAGE_mariadb}
  dns: 127.0.0.1

x-variables: &variables
  MARIADB_ROOT_PASSWORD: ${PASSWORD}
  MARIADB_REPLICATION_USER: copier
  MARIADB_REPLICATION_PASSWORD: other-${PASSWORD}

services:
  master:
    <<: *server
    command: --log-bin --log-basename=shop --innodb-log-file-size=8M
    environment:
      <<: *variables
      MARIADB_DATABASE: shop
      MARIADB_USER: clerk
      MARIADB_PASSWORD: clerk-${PASSWORD}
  replica:
    <<: *server
    command: --server-id=2 --log-basename=shop --innodb-log-file-size=8M
    environment: {<<: *variables, MARIADB_MASTER_HOST: master}
    depends_on: [master]
