# What every shape has: the database's password, the user who tests, and the application of shop.py.
apiVersion: v1
kind: Secret
metadata: {name: shop-logins}
stringData: {password: "${PASSWORD}", internal: membersonly}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: tester}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: tester}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, name: tester}]
---
# Patroni keeps its state in the namespace.
apiVersion: v1
kind: ServiceAccount
metadata: {name: shop}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: shop}
rules:
  - apiGroups: [""]
    resources: [pods, endpoints, services, configmaps]
    verbs: [get, list, watch, create, patch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: shop}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: shop}
subjects: [{kind: ServiceAccount, name: shop}]
---
apiVersion: v1
kind: Service
metadata: {name: app}
spec: {selector: {app: web}, ports: [{name: http, port: 8080}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      volumes:
        - name: code
          configMap:
            name: app
            items:
              - {key: shop.py, path: shop.py}
              - {key: application.py, path: application.py}
              - {key: stores.py, path: stores.py}
              - {key: project.py, path: project.py}
              - {key: password.txt, path: projects/password.txt}
      containers:
        - name: web
          image: ${IMAGE_shop}
          imagePullPolicy: Never
          command: [python3, -B, /shop/shop.py, "${SHAPE}", "${NAMESPACE}"]
          envFrom: [{secretRef: {name: shop-connection, optional: true}}]
          volumeMounts: [{name: code, mountPath: /shop}]
          ports: [{containerPort: 8080}]
          # It listens only when all members have joined.
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1}
