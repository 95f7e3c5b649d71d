# The shape of a cluster of Crunchy's operator, without TLS and backups. Each instance has its own StatefulSet, and the
# Pods have no label for their installation that Helm would know. The headless Service "shop-primary" points at the
# address of "shop-ha", whose endpoints Patroni writes. A sidecar has the server's image, and its script names the
# server. The login is only in a Secret that no Pod mentions.
apiVersion: v1
kind: Secret
metadata: {name: shop-pguser-shop}
stringData: {user: shop, password: "${PASSWORD}", dbname: shop}
---
apiVersion: v1
kind: Service
metadata: {name: shop-ha}
spec: {ports: [{name: postgres, port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: shop-primary, annotations: {testbed-leads-to: shop-ha}}
spec: {clusterIP: None, ports: [{name: postgres, port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: shop-pods}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: db}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-config}
data:
  patroni.yml: |
    scope: shop-ha
    kubernetes: {namespace: ${NAMESPACE}, labels: {app: db}, use_endpoints: true, bypass_api_service: true,
      ports: [{name: postgres, port: 5432}]}
    restapi: {listen: "0.0.0.0:8008"}
    bootstrap:
      dcs: {ttl: 30, loop_wait: 10, postgresql: {use_pg_rewind: true}}
      initdb: [data-checksums, no-sync]
      post_bootstrap: sh /etc/patroni/users
      pg_hba: [host replication all all trust, host all all all md5]
    postgresql:
      listen: 0.0.0.0:5432
      data_dir: /pgdata/pg15
      pgpass: /tmp/pgpass
      basebackup: {checkpoint: fast}
      authentication:
        superuser: {username: postgres}
        replication: {username: _crunchyrepl}
        rewind: {username: rewinder, password: membersonly}
  users: |
    psql -U postgres -h 127.0.0.1 -c "CREATE USER shop PASSWORD '${PASSWORD}'" -c 'CREATE DATABASE shop OWNER shop'
---
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: shop-one-bcdf}
    spec: &instance
      serviceName: shop-pods
      updateStrategy: {type: OnDelete}
      selector: {matchLabels: {instance: bcdf}}
      volumeClaimTemplates:
        - metadata: {name: data}
          spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
      template:
        metadata:
          labels: &labels {app: db, cluster-name: shop-ha, postgres-operator.crunchydata.com/cluster: shop, instance: bcdf}
        spec: &pod
          serviceAccountName: shop
          shareProcessNamespace: true
          volumes: [{name: config, configMap: {name: shop-config}}, {name: tmp, emptyDir: {}}]
          containers:
            - name: database
              image: ${IMAGE_patroni}
              imagePullPolicy: Never
              command:
                - bash
                - -c
                - |
                  { cat /etc/patroni/patroni.yml; echo "  parameters: {shop.pod: $HOSTNAME}"; } >/tmp/patroni.yml
                  exec patroni /tmp/patroni.yml
              env:
                - {name: PGDATA, value: /pgdata/pg15}
                - {name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                - {name: PATRONI_KUBERNETES_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
                - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(PATRONI_NAME).shop-pods:8008"}
                - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(PATRONI_NAME).shop-pods:5432"}
              volumeMounts:
                - {name: data, mountPath: /pgdata}
                - {name: config, mountPath: /etc/patroni}
                - {name: tmp, mountPath: /tmp}
              ports: [{name: postgres, containerPort: 5432}]
              readinessProbe: {httpGet: {path: /readiness, port: 8008}, initialDelaySeconds: 3, periodSeconds: 10}
            - name: replication-cert-copy
              image: ${IMAGE_patroni}
              imagePullPolicy: Never
              command:
                - bash
                - -c
                - |
                  trap exit TERM
                  while sleep 1; do [ ! -e /tmp/renewed ] || pkill -HUP --exact postgres ; done
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: shop-one-ghjk}
    spec:
      <<: *instance
      selector: {matchLabels: {instance: ghjk}}
      template: {metadata: {labels: {<<: *labels, instance: ghjk}}, spec: *pod}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: shop-one-lmnp}
    spec:
      <<: *instance
      selector: {matchLabels: {instance: lmnp}}
      template: {metadata: {labels: {<<: *labels, instance: lmnp}}, spec: *pod}
