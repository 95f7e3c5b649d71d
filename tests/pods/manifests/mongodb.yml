# A replica set behind a headless Service, whose members are known by their DNS names. The application initiates the
# set and creates the user, since the image has no shell for MongoDB.
apiVersion: v1
kind: Service
metadata: {name: shop}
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
  serviceName: shop
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: db}}
    spec:
      volumes: [{name: key, secret: {secretName: shop-logins, items: [{key: internal, path: key}]}}]
      containers:
        - name: mongod
          image: ${IMAGE_mongo}
          imagePullPolicy: Never
          command:
            - sh
            - -c
            - |
              install -m 400 -o mongodb /secrets/key /tmp/key
              exec docker-entrypoint.sh --replSet shop --keyFile /tmp/key --wiredTigerCacheSizeGB 0.25 --oplogSize 64 \
                --quiet
          env:
            - {name: MONGO_INITDB_ROOT_USERNAME, value: root}
            - {name: MONGO_INITDB_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: shop-logins, key: password}}}
            # With the image's own value, the server refuses to start on Linux 6.19 and later.
            - {name: GLIBC_TUNABLES, value: glibc.pthread.rseq=1}
          volumeMounts: [{name: data, mountPath: /data/db}, {name: key, mountPath: /secrets}]
          ports: [{name: mongodb, containerPort: 27017}]
          readinessProbe: {tcpSocket: {port: 27017}, periodSeconds: 2}
