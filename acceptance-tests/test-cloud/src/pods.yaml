# The ingress reaches `front` on a worker, which passes each request to `back` on a control-plane node.
apiVersion: apps/v1
kind: Deployment
metadata: { name: front, namespace: default }
spec:
  selector:
    matchLabels: { app: front }
  template:
    metadata:
      labels: { app: front }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: podinfo
          image: ghcr.io/stefanprodan/podinfo:6.9.0
          command: [./podinfo, "--backend-url=http://back:9898/echo", --http-client-timeout=5s]
          securityContext: { readOnlyRootFilesystem: true }
---
apiVersion: v1
kind: Service
metadata: { name: front, namespace: default }
spec:
  type: NodePort
  selector: { app: front }
  ports:
    - { name: http, port: 80, targetPort: 9898, nodePort: 30080 }
    - { name: health-check, port: 443, targetPort: 9898, nodePort: 30443 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: back, namespace: default }
spec:
  selector:
    matchLabels: { app: back }
  template:
    metadata:
      labels: { app: back }
    spec:
      nodeSelector: { node-role.kubernetes.io/control-plane: "" }
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists }
      automountServiceAccountToken: false
      containers:
        - name: podinfo
          image: ghcr.io/stefanprodan/podinfo:6.9.0
          command: [./podinfo]
          securityContext: { readOnlyRootFilesystem: true }
---
apiVersion: v1
kind: Service
metadata: { name: back, namespace: default }
spec:
  selector: { app: back }
  ports:
    - port: 9898
