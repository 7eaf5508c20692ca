# Pods that the tests cannot build: those of charts that no Go module contains, and those that an operator creates without a
# template. Each has the fields that the policies read, as its chart or operator sets them with our values. Check them when you
# update the release that the annotation names.
apiVersion: v1
kind: Pod
metadata:
  name: ebs-csi-controller
  namespace: ebs-csi-driver
  labels: { app.kubernetes.io/name: aws-ebs-csi-driver }
  annotations: { release: aws-ebs-csi-driver }
spec:
  serviceAccountName: ebs-csi-controller
  containers:
    - { name: aws-ebs-csi-driver, image: "public.ecr.aws/ebs-csi-driver/aws-ebs-csi-driver:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: csi-provisioner, image: "public.ecr.aws/csi-components/csi-provisioner:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: csi-attacher, image: "public.ecr.aws/csi-components/csi-attacher:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: csi-resizer, image: "public.ecr.aws/csi-components/csi-resizer:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: livenessprobe, image: "public.ecr.aws/csi-components/livenessprobe:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: ebs-csi-node
  namespace: ebs-csi-driver
  labels: { app.kubernetes.io/name: aws-ebs-csi-driver }
  annotations: { release: aws-ebs-csi-driver }
spec:
  serviceAccountName: ebs-csi-node-sa
  containers:
    - { name: aws-ebs-csi-driver, image: "public.ecr.aws/ebs-csi-driver/aws-ebs-csi-driver:0", securityContext: { privileged: true } }
    - { name: csi-node-driver-registrar, image: "public.ecr.aws/csi-components/csi-node-driver-registrar:0", securityContext: { privileged: true } }
---
apiVersion: v1
kind: Pod
metadata:
  name: aws-node-termination-handler
  namespace: node-termination-handler
  labels: { app.kubernetes.io/name: aws-node-termination-handler }
  annotations: { release: aws-node-termination-handler }
spec:
  containers:
    - { name: aws-node-termination-handler, image: "public.ecr.aws/aws-ec2/aws-node-termination-handler:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: aws-cluster-autoscaler
  namespace: cluster-autoscaler
  labels: { app.kubernetes.io/name: aws-cluster-autoscaler }
  annotations: { release: cluster-autoscaler }
spec:
  containers:
    - { name: cluster-autoscaler, image: "registry.k8s.io/autoscaling/cluster-autoscaler:0", securityContext: { capabilities: { drop: [ALL] } } }
---
# envoyproxy/gateway, internal/infrastructure/kubernetes/proxy
apiVersion: v1
kind: Pod
metadata:
  name: envoy
  namespace: envoy-gateway-system
  labels: { app.kubernetes.io/name: envoy }
  annotations: { release: envoy-gateway }
spec:
  containers:
    - { name: envoy, image: "docker.io/envoyproxy/envoy:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: gateway, image: "docker.io/envoyproxy/gateway:0", securityContext: { capabilities: { drop: [ALL] } } }
---
# envoyproxy/gateway, internal/infrastructure/kubernetes/ratelimit
apiVersion: v1
kind: Pod
metadata:
  name: envoy-ratelimit
  namespace: envoy-gateway-system
  labels: { app.kubernetes.io/name: envoy-ratelimit }
  annotations: { release: envoy-gateway }
spec:
  containers:
    - { name: ratelimit, image: "docker.io/envoyproxy/ratelimit:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: external-secrets
  namespace: external-secrets
  labels: { app.kubernetes.io/name: external-secrets }
  annotations: { release: external-secrets }
spec:
  containers:
    - { name: external-secrets, image: "ghcr.io/external-secrets/external-secrets:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: fdb-operator
  namespace: inferadb
  labels: { app.kubernetes.io/name: fdb-operator }
  annotations: { release: fdb-operator }
spec:
  containers:
    - { name: fdb-kubernetes-operator, image: "docker.io/foundationdb/fdb-kubernetes-operator:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: fdb-kubernetes-monitor, image: "docker.io/foundationdb/fdb-kubernetes-monitor:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: kube-prometheus-stack-prometheus-operator
  namespace: monitoring
  labels: { app.kubernetes.io/name: kube-prometheus-stack-prometheus-operator }
  annotations: { release: kube-prometheus-stack }
spec:
  containers:
    - { name: prometheus-operator, image: "quay.io/prometheus-operator/prometheus-operator:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: kube-state-metrics
  namespace: monitoring
  labels: { app.kubernetes.io/name: kube-state-metrics }
  annotations: { release: kube-prometheus-stack }
spec:
  containers:
    - { name: kube-state-metrics, image: "registry.k8s.io/kube-state-metrics/kube-state-metrics:0", securityContext: { capabilities: { drop: [ALL] } } }
---
# prometheus-operator/prometheus-operator, pkg/prometheus/server/statefulset.go
apiVersion: v1
kind: Pod
metadata:
  name: prometheus
  namespace: monitoring
  labels: { app.kubernetes.io/name: prometheus }
  annotations: { release: kube-prometheus-stack }
spec:
  containers:
    - { name: prometheus, image: "quay.io/prometheus/prometheus:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: thanos, image: "quay.io/thanos/thanos:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: prometheus-config-reloader, image: "quay.io/prometheus-operator/prometheus-config-reloader:0", securityContext: { capabilities: { drop: [ALL] } } }
---
# prometheus-operator/prometheus-operator, pkg/alertmanager/statefulset.go
apiVersion: v1
kind: Pod
metadata:
  name: alertmanager
  namespace: monitoring
  labels: { app.kubernetes.io/name: alertmanager }
  annotations: { release: kube-prometheus-stack }
spec:
  containers:
    - { name: alertmanager, image: "quay.io/prometheus/alertmanager:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: prometheus-config-reloader, image: "quay.io/prometheus-operator/prometheus-config-reloader:0", securityContext: { capabilities: { drop: [ALL] } } }
---
# tailscale/tailscale, cmd/k8s-operator/deploy/manifests/proxy.yaml, with the label of our ProxyClass
apiVersion: v1
kind: Pod
metadata:
  name: tailscale-proxy
  namespace: tailscale
  labels: { app.kubernetes.io/name: tailscale-proxy }
  annotations: { release: tailscale-operator }
spec:
  serviceAccountName: proxies
  containers:
    - { name: tailscale, image: "docker.io/tailscale/tailscale:0", securityContext: { privileged: true } }
---
apiVersion: v1
kind: Pod
metadata:
  name: trivy-operator
  namespace: trivy-system
  labels: { app.kubernetes.io/name: trivy-operator }
  annotations: { release: trivy-operator }
spec:
  containers:
    - { name: trivy-operator, image: "mirror.gcr.io/aquasec/trivy-operator:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: trivy-server
  namespace: trivy-system
  labels: { app.kubernetes.io/name: trivy-server }
  annotations: { release: trivy-operator }
spec:
  containers:
    - { name: trivy, image: "mirror.gcr.io/aquasec/trivy:0", securityContext: { capabilities: { drop: [ALL] } } }
---
# aquasecurity/trivy-operator, pkg/vulnerabilityreport/builder.go and pkg/plugins/trivy/image.go
apiVersion: v1
kind: Pod
metadata:
  name: trivy-scan
  namespace: trivy-system
  labels: { app.kubernetes.io/name: trivy-scan }
  annotations: { release: trivy-operator }
spec:
  containers:
    - { name: trivy, image: "mirror.gcr.io/aquasec/trivy:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: alloy
  namespace: alloy
  labels: { app.kubernetes.io/name: alloy }
  annotations: { release: alloy }
spec:
  containers:
    - { name: alloy, image: "docker.io/grafana/alloy:0", securityContext: { capabilities: { drop: [ALL] } } }
    - { name: prometheus-config-reloader, image: "quay.io/prometheus-operator/prometheus-config-reloader:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: blackbox-exporter
  namespace: monitoring
  labels: { app.kubernetes.io/name: blackbox-exporter }
  annotations: { release: blackbox-exporter }
spec:
  containers:
    - { name: blackbox-exporter, image: "quay.io/prometheus/blackbox-exporter:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: grafana
  namespace: monitoring
  labels: { app.kubernetes.io/name: grafana }
  annotations: { release: grafana }
spec:
  containers:
    - { name: grafana, image: "docker.io/grafana/grafana:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: loki
  namespace: monitoring
  labels: { app.kubernetes.io/name: loki }
  annotations: { release: loki }
spec:
  containers:
    - { name: loki, image: "docker.io/grafana/loki:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: node-exporter
  namespace: node-exporter
  labels: { app.kubernetes.io/name: node-exporter }
  annotations: { release: node-exporter }
spec:
  containers:
    - { name: node-exporter, image: "quay.io/prometheus/node-exporter:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: opencost
  namespace: monitoring
  labels: { app.kubernetes.io/name: opencost }
  annotations: { release: opencost }
spec:
  containers:
    - { name: opencost, image: "ghcr.io/opencost/opencost:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: prometheus-adapter
  namespace: monitoring
  labels: { app.kubernetes.io/name: prometheus-adapter }
  annotations: { release: prometheus-adapter }
spec:
  containers:
    - { name: prometheus-adapter, image: "registry.k8s.io/prometheus-adapter/prometheus-adapter:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: pushgateway
  namespace: monitoring
  labels: { app.kubernetes.io/name: pushgateway }
  annotations: { release: pushgateway }
spec:
  containers:
    - { name: pushgateway, image: "quay.io/prometheus/pushgateway:0", securityContext: { capabilities: { drop: [ALL] } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: tempo
  namespace: monitoring
  labels: { app.kubernetes.io/name: tempo }
  annotations: { release: tempo }
spec:
  containers:
    - { name: tempo, image: "docker.io/grafana/tempo:0", securityContext: { capabilities: { drop: [ALL] } } }
