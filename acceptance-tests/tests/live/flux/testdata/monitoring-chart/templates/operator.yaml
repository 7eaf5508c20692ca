apiVersion: v1
kind: ServiceAccount
metadata: { name: monitoring }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: monitoring }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects:
  - { kind: ServiceAccount, name: monitoring, namespace: monitoring }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: prometheus-operator }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: prometheus-operator }
  template:
    metadata:
      labels: { app.kubernetes.io/name: prometheus-operator }
    spec:
      serviceAccountName: monitoring
      securityContext: {{ include "podSecurity" . }}
      containers:
        - name: prometheus-operator
          image: example.com/prometheus-operator:local
          securityContext: {{ include "containerSecurity" . }}
          args:
            - --prometheus-config-reloader=example.com/prometheus-config-reloader:local
            - --config-reloader-cpu-limit=0
            - --config-reloader-memory-limit=0
