# The pods of HelmReleases whose charts no Go module contains. Labels and ports are from `helm template` with our values. Compare
# them again when you upgrade a chart. A pod with `if` only exists if that value of the release is true. The API server calls
# ports named `webhook`.
aws-ebs-csi-driver:
  ebs-csi-controller:
    labels: { app: ebs-csi-controller, app.kubernetes.io/name: aws-ebs-csi-driver }
    ports: { healthz: 9808, metrics: 3301 }
  ebs-csi-node:
    labels: { app: ebs-csi-node, app.kubernetes.io/name: aws-ebs-csi-driver }
    ports: { healthz: 9808 }
aws-node-termination-handler:
  aws-node-termination-handler:
    labels: { app.kubernetes.io/name: aws-node-termination-handler }
    ports: { liveness-probe: 8080, http-metrics: 9092 }
cluster-autoscaler:
  cluster-autoscaler:
    labels: { app.kubernetes.io/name: aws-cluster-autoscaler, app.kubernetes.io/instance: cluster-autoscaler }
external-secrets:
  external-secrets:
    labels: { app.kubernetes.io/name: external-secrets }
    ports: { metrics: 8080 }
  external-secrets-cert-controller:
    labels: { app.kubernetes.io/name: external-secrets-cert-controller }
    ports: { metrics: 8080, ready: 8081 }
  external-secrets-webhook:
    labels: { app.kubernetes.io/name: external-secrets-webhook }
    ports: { metrics: 8080, ready: 8081, webhook: 10250 }
fdb-operator:
  fdb-operator:
    labels: { app.kubernetes.io/name: fdb-operator }
    ports: { metrics: 8080 }
flux-operator:
  flux-operator:
    labels: { app.kubernetes.io/name: flux-operator }
    ports: { http-metrics: 8080, http: 8081 }
kube-prometheus-stack:
  kube-state-metrics:
    labels: { app.kubernetes.io/name: kube-state-metrics }
    ports: { http: 8080, metrics: 8081 }
  prometheus-operator:
    labels: { app.kubernetes.io/name: kube-prometheus-stack-prometheus-operator }
    ports: { http: 8080 }
  # The operator creates these two.
  alertmanager:
    if: /alertmanager/enabled
    labels: { app.kubernetes.io/name: alertmanager }
    ports: { http-web: 9093, mesh-tcp: 9094, reloader-web: 8080 }
  prometheus:
    labels: { app.kubernetes.io/name: prometheus }
    ports: { http-web: 9090, reloader-web: 8080, grpc: 10901, http: 10902 } # the last two are those of Thanos' sidecar
trivy-operator:
  trivy-operator:
    labels: { app.kubernetes.io/name: trivy-operator }
    ports: { metrics: 8080, probes: 9090 }
  trivy-server:
    labels: { app.kubernetes.io/name: trivy-server }
    ports: { trivy-http: 4954 }
  # The operator creates scan jobs with the labels in `scanJobPodTemplateLabels`.
  trivy-scan:
    labels: { app.kubernetes.io/name: trivy-scan }
alloy:
  alloy:
    labels: { app.kubernetes.io/name: alloy }
    ports: { http-metrics: 12345, talos: 6050, kernel: 6051 }
blackbox-exporter:
  blackbox-exporter:
    labels: { app.kubernetes.io/name: blackbox-exporter }
    ports: { http: 9115 }
grafana:
  grafana:
    labels: { app.kubernetes.io/name: grafana }
    ports: { grafana: 3000 }
loki:
  loki:
    labels: { app.kubernetes.io/name: loki }
    ports: { http-metrics: 3100, grpc: 9095 }
node-exporter:
  node-exporter:
    labels: { app.kubernetes.io/name: node-exporter }
    ports: { metrics: 9100 }
opencost:
  opencost:
    labels: { app.kubernetes.io/name: opencost }
    ports: { http: 9003 }
prometheus-adapter:
  prometheus-adapter:
    labels: { app.kubernetes.io/name: prometheus-adapter }
    ports: { webhook: 6443 }
pushgateway:
  pushgateway:
    labels: { app.kubernetes.io/name: pushgateway }
    ports: { metrics: 9091 }
tempo:
  tempo:
    labels: { app.kubernetes.io/name: tempo }
    ports: { prom-metrics: 3200, otlp-grpc: 4317 }
