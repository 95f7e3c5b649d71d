# The shape of a CloudNativePG cluster, in which Patroni stands in for the operator. The Service "shop-rw" selects the
# primary by a label. The Pods hold no login, and the Secret has a name of the user's choice, so only the application
# names it. A deleted primary refuses new connections, but serves the open ones until a timeout, here 20 s instead of
# 180 s. The grace period is 30 minutes.
apiVersion: v1
kind: Secret
metadata: {name: shop-connection}
stringData: {DATABASE_URL: "postgresql://clerk:${PASSWORD}@shop-rw.${NAMESPACE}:5432/orders"}
---
apiVersion: v1
kind: Service
metadata: {name: shop-rw}
spec: {selector: {cnpg.io/cluster: shop, role: master}, ports: [{name: postgres, port: 5432}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-manager}
data:
  manager: |
    cat >/tmp/patroni.yml <<END
    scope: shop
    name: $HOSTNAME
    kubernetes: {namespace: ${NAMESPACE}, labels: {app: db}, scope_label: cnpg.io/cluster, bypass_api_service: true}
    restapi: {listen: "0.0.0.0:8008", connect_address: "$POD_IP:8008"}
    bootstrap:
      dcs: {ttl: 12, loop_wait: 2, retry_timeout: 5, postgresql: {use_pg_rewind: true}}
      initdb: [data-checksums, no-sync]
      post_bootstrap: sh /controller/users
      pg_hba: [host replication all all trust, host all all all md5]
    postgresql:
      listen: 0.0.0.0:5432
      connect_address: $POD_IP:5432
      data_dir: $PGDATA
      pgpass: /tmp/pgpass
      parameters: {shop.pod: $HOSTNAME}
      basebackup: {checkpoint: fast}
      authentication:
        superuser: {username: postgres}
        replication: {username: streaming_replica}
        rewind: {username: rewinder, password: membersonly}
    END
    trap 'pg_ctl stop --mode smart --timeout 20; kill $!; wait' TERM
    patroni /tmp/patroni.yml &
    wait
  users: |
    psql -U postgres -h 127.0.0.1 -c "CREATE USER clerk PASSWORD '${PASSWORD}'" -c 'CREATE DATABASE orders OWNER clerk'
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop}
spec:
  replicas: 3
  ordinals: {start: 1}
  podManagementPolicy: Parallel
  selector: {matchLabels: {cnpg.io/cluster: shop}}
  volumeClaimTemplates:
    - metadata: {name: pgdata}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: db, cnpg.io/cluster: shop}}
    spec:
      serviceAccountName: shop
      terminationGracePeriodSeconds: 1800
      volumes: [{name: manager, configMap: {name: shop-manager}}, {name: scratch-data, emptyDir: {}}]
      containers:
        - name: postgres
          image: ${IMAGE_patroni}
          imagePullPolicy: Never
          command: [bash, /controller/manager, instance, run]
          env:
            - {name: PGDATA, value: /var/lib/postgresql/data/pgdata}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          volumeMounts:
            - {name: pgdata, mountPath: /var/lib/postgresql/data}
            - {name: manager, mountPath: /controller}
            - {name: scratch-data, mountPath: /tmp}
          ports: [{name: postgresql, containerPort: 5432}]
          readinessProbe: {httpGet: {path: /readiness, port: 8008}, periodSeconds: 10}
