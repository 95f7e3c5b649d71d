# Three Patroni Pods that keep their state in Kubernetes, as those of Zalando's operator do. The Service "shop" has no
# selector, because Patroni writes its endpoints.
apiVersion: v1
kind: Service
metadata: {name: shop, labels: {app: db, cluster-name: shop}}
spec: {ports: [{name: postgresql, port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: shop-config, labels: {app: db, cluster-name: shop}}
spec: {clusterIP: None}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop}
spec:
  replicas: 3
  serviceName: shop
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db, cluster-name: shop}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: db, cluster-name: shop}}
    spec:
      serviceAccountName: shop
      containers:
        - name: postgres
          image: ${IMAGE_patroni}
          imagePullPolicy: Never
          volumeMounts: [{name: data, mountPath: /data}]
          ports: [{containerPort: 5432}, {containerPort: 8008}]
          readinessProbe: {httpGet: {path: /readiness, port: 8008}, periodSeconds: 2}
          env:
            - {name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: PATRONI_KUBERNETES_POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: PATRONI_KUBERNETES_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: PATRONI_SUPERUSER_USERNAME, value: postgres}
            - {name: PATRONI_SUPERUSER_PASSWORD, valueFrom: {secretKeyRef: {name: shop-logins, key: password}}}
            - {name: PATRONI_REPLICATION_USERNAME, value: replicator}
            - {name: PATRONI_REPLICATION_PASSWORD, valueFrom: {secretKeyRef: {name: shop-logins, key: internal}}}
          command:
            - bash
            - -c
            - |
              cat >/tmp/patroni.yml <<END
              scope: shop
              kubernetes: {labels: {app: db}, use_endpoints: true, bypass_api_service: true,
                ports: [{name: postgresql, port: 5432}]}
              restapi: {listen: "0.0.0.0:8008", connect_address: "$PATRONI_KUBERNETES_POD_IP:8008"}
              bootstrap:
                dcs: {ttl: 12, loop_wait: 2, retry_timeout: 5, postgresql: {use_pg_rewind: true}}
                initdb: [data-checksums, no-sync]
                pg_hba: [host replication all all md5, host all all all md5]
              postgresql:
                listen: 0.0.0.0:5432
                connect_address: $PATRONI_KUBERNETES_POD_IP:5432
                data_dir: /data/node
                pgpass: /tmp/pgpass
                basebackup: {checkpoint: fast}
              END
              exec patroni /tmp/patroni.yml
