# The metrics of all regions, for Grafana. An environment's overlay adds the other regions.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: thanos-fleet
  namespace: monitoring
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: thanos-fleet
  template:
    metadata:
      labels:
        app.kubernetes.io/name: thanos-fleet
        app.kubernetes.io/part-of: thanos
    spec:
      automountServiceAccountToken: false
      priorityClassName: background
      securityContext: { runAsNonRoot: true, runAsUser: 1001, runAsGroup: 1001, fsGroup: 1001 }
      containers:
        - name: thanos
          image: quay.io/thanos/thanos:v0.42.4
          args:
            - query
            - --query.replica-label=prometheus_replica
            - --query.auto-downsampling
            - --query.conn-metric.label=ip_port # for the alert RegionMetricsMissing
            - --store.response-timeout=20s
            - --endpoint=thanos-query.monitoring.svc.cluster.local:10901
          ports:
            - { name: grpc, containerPort: 10901 }
            - { name: http, containerPort: 10902 }
          readinessProbe:
            httpGet: { path: /-/ready, port: http }
          resources:
            requests: { cpu: 20m, memory: 64Mi }
            limits: { memory: 1Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
---
apiVersion: v1
kind: Service
metadata:
  name: thanos-fleet
  namespace: monitoring
spec:
  selector:
    app.kubernetes.io/name: thanos-fleet
  ports:
    - { name: http, port: 10902 }
