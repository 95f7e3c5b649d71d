# The shape of a replica set of MongoDB's Community operator. The server takes its data directory from a file, which
# the agent beside it writes together with the key file. The Pods hold no login. The application's user may only read
# and write its database, so it cannot ask where the data are.
apiVersion: v1
kind: Secret
metadata: {name: shop-connection}
stringData:
  MONGODB_URI: "mongodb://clerk:${PASSWORD}@shop-0.shop-svc.${NAMESPACE}.svc.cluster.local:27017,\
    shop-1.shop-svc.${NAMESPACE}.svc.cluster.local:27017,\
    shop-2.shop-svc.${NAMESPACE}.svc.cluster.local:27017/shop?replicaSet=shop&ssl=false"
---
apiVersion: v1
kind: Service
metadata: {name: shop-svc}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: mongodb, port: 27017}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop}
spec:
  replicas: 3
  serviceName: shop-svc
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates:
    - metadata: {name: data-volume}
      spec: &claim {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
    - metadata: {name: logs-volume}
      spec: *claim
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 2000}
      volumes: [{name: keyfile, emptyDir: {}}, {name: healthstatus, emptyDir: {}}, {name: tmp, emptyDir: {}}]
      containers:
        - name: mongod
          image: ${IMAGE_mongo}
          imagePullPolicy: Never
          command:
            - sh
            - -c
            - |
              until [ -f /healthstatus/agent-health-status.json ]; do sleep 1; done
              exec mongod -f /data/automation-mongod.conf
          # With the image's own value, the server refuses to start on Linux 6.19 and later.
          env: [{name: GLIBC_TUNABLES, value: glibc.pthread.rseq=1}]
          volumeMounts: &mounts
            - {name: data-volume, mountPath: /data}
            - {name: logs-volume, mountPath: /var/log/mongodb-mms-automation}
            - {name: keyfile, mountPath: /var/lib/mongodb-mms-automation/authentication}
            - {name: healthstatus, mountPath: /healthstatus}
            - {name: tmp, mountPath: /tmp}
        - name: mongodb-agent
          image: localhost/busybox:test
          imagePullPolicy: Never
          command:
            - sh
            - -c
            - |
              key=/var/lib/mongodb-mms-automation/authentication/keyfile
              (umask 077; echo membersonly >$key)
              cat >/data/automation-mongod.conf <<END
              net: {bindIp: 0.0.0.0}
              replication: {replSetName: shop, oplogSizeMB: 64}
              security: {keyFile: $key}
              storage: {dbPath: /data, wiredTiger: {engineConfig: {cacheSizeGB: 0.25}}}
              systemLog: {quiet: true}
              END
              : >/healthstatus/agent-health-status.json
              trap exit TERM
              while sleep 1; do :; done
          volumeMounts: *mounts
          readinessProbe: {tcpSocket: {port: 27017}, initialDelaySeconds: 5, periodSeconds: 10}
