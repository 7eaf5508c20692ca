apiVersion: apps/v1
kind: Deployment
metadata:
  name: stand-in-store
  namespace: inferadb
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: stand-in-store
  template:
    metadata:
      labels:
        app.kubernetes.io/name: stand-in-store
    spec:
      priorityClassName: service
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: store
          image: ghcr.io/inferadb/engine # the overlay sets the repository and the tag
          args: [store]
          readinessProbe:
            tcpSocket:
              port: 8080
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
---
apiVersion: v1
kind: Service
metadata:
  name: stand-in-store
  namespace: inferadb
spec:
  selector:
    app.kubernetes.io/name: stand-in-store
  ports:
    - { name: http, port: 8080 }
