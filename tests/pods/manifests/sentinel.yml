# The shape of Bitnami's chart: each Pod has Redis and a Sentinel, and the Service "shop" covers both ports of all Pods.
# They announce their DNS names, and read one password from a file. A primary hands over before it stops, but does not
# pause its clients first, so it can lose writes.
apiVersion: v1
kind: Service
metadata: {name: shop}
spec:
  selector: {app: db}
  ports: [{name: tcp-redis, port: 6379}, {name: tcp-sentinel, port: 26379}]
---
apiVersion: v1
kind: Service
metadata: {name: shop-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: tcp-redis, port: 6379}, {name: tcp-sentinel, port: 26379}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: shop-scripts}
data:
  common.sh: |
    export REDISCLI_AUTH=$(<"$REDIS_PASSWORD_FILE")
    domain=shop-headless.${NAMESPACE}.svc.cluster.local
    me=$HOSTNAME.$domain
    primary_at() { redis-cli -e -h "$1" -p 26379 sentinel get-master-addr-by-name shop 2>/dev/null | head -n 1; }
    # The first Pod leads unless another Pod's Sentinel knows better.
    find_primary() {
      until getent hosts "$me" >/dev/null; do sleep 0.3; done
      for other in shop-{0,1,2}.$domain; do
        [ "$other" = "$me" ] || primary_at "$other"
      done | grep -m 1 . || echo "shop-0.$domain"
    }
  redis.sh: |
    . /scripts/common.sh
    primary=$(find_primary)
    [ "$primary" = "$me" ] || set -- --replicaof "$primary" 6379
    exec redis-server --dir /data --appendonly yes --requirepass "$REDISCLI_AUTH" --masterauth "$REDISCLI_AUTH" \
      --repl-diskless-sync-delay 0 --replica-announce-ip "$me" "$@"
  sentinel.sh: |
    . /scripts/common.sh
    primary=$(find_primary)
    until getent hosts "$primary" >/dev/null; do sleep 0.3; done
    echo "requirepass $REDISCLI_AUTH" >/tmp/sentinel.conf
    printf 'sentinel %s\n' 'resolve-hostnames yes' 'announce-hostnames yes' "announce-ip $me" \
      "myid $(printf %040d "${HOSTNAME##*-}")" "monitor shop $primary 6379 2" "auth-pass shop $REDISCLI_AUTH" \
      'down-after-milliseconds shop 2000' 'failover-timeout shop 10000' >>/tmp/sentinel.conf
    exec redis-server /tmp/sentinel.conf --sentinel
  stop.sh: |
    . /scripts/common.sh
    while [ "$(primary_at 127.0.0.1)" = "$me" ]; do
      [ "$1" != sentinel ] || redis-cli -p 26379 sentinel failover shop
      sleep 1
    done
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: shop}
spec:
  replicas: 3
  serviceName: shop-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 999}
      volumes:
        - {name: scripts, configMap: {name: shop-scripts}}
        - {name: password, secret: {secretName: shop-logins, items: [{key: password, path: redis-password}]}}
        - {name: tmp, emptyDir: {}}
      containers:
        - name: redis
          image: ${IMAGE_redis}
          imagePullPolicy: Never
          command: [bash, /scripts/redis.sh]
          env: &variables [{name: REDIS_PASSWORD_FILE, value: /secrets/redis-password}]
          volumeMounts: &mounts
            - {name: data, mountPath: /data}
            - {name: scripts, mountPath: /scripts}
            - {name: password, mountPath: /secrets}
            - {name: tmp, mountPath: /tmp}
          ports: [{name: redis, containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [bash, /scripts/stop.sh, redis]}}}
        - name: sentinel
          image: ${IMAGE_redis}
          imagePullPolicy: Never
          command: [bash, /scripts/sentinel.sh]
          env: *variables
          volumeMounts: *mounts
          ports: [{name: redis-sentinel, containerPort: 26379}]
          readinessProbe: {tcpSocket: {port: 26379}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [bash, /scripts/stop.sh, sentinel]}}}
