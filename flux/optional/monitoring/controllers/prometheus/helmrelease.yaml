# The values fit dev, which keeps metrics in an emptyDir. The other environments add a volume and memory.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: kube-prometheus-stack
  chartRef:
    kind: OCIRepository
    name: kube-prometheus-stack
    namespace: flux-system
  install:
    crds: CreateReplace
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    crds: CreateReplace
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    fullnameOverride: monitoring
    cleanPrometheusOperatorObjectNames: true
    grafana:
      enabled: false
    alertmanager:
      enabled: false
    nodeExporter:
      enabled: false # it needs another Pod Security level: ../../observability
    # The first three need a patch of Talos (../../observability/controllers). Cilium replaces kube-proxy.
    kubeControllerManager:
      enabled: false
    kubeScheduler:
      enabled: false
    kubeEtcd:
      enabled: false
    kubeProxy:
      enabled: false
    coreDns:
      enabled: false # see ../../operations/monitors
    kubelet:
      serviceMonitor:
        cAdvisorInterval: 30s
    defaultRules:
      create: false # they page for causes, and have neither our tests nor our runbooks
    prometheusOperator:
      priorityClassName: infrastructure
      # The operator skips invalid rules and reports them. A webhook would also block Flux while the operator is down.
      admissionWebhooks:
        enabled: false
      tls:
        enabled: false # it needs the webhook's certificate
      resources:
        requests:
          cpu: 10m
          memory: 48Mi
        limits:
          memory: 256Mi
      prometheusConfigReloader:
        resources:
          requests:
            cpu: 5m
            memory: 16Mi
          limits:
            memory: 64Mi
    kube-state-metrics:
      metricLabelsAllowlist:
        - nodes=[topology.kubernetes.io/zone,node.kubernetes.io/lifecycle]
      priorityClassName: infrastructure
      resources:
        requests:
          cpu: 10m
          memory: 48Mi
        limits:
          memory: 256Mi
    prometheus:
      prometheusSpec:
        priorityClassName: infrastructure
        externalLabels:
          cluster: ${CLUSTER_NAME}
          environment: ${ENVIRONMENT}
          region: ${QUOTE:="}${REGION}${QUOTE:="}
        # Select all monitors and rules, not only those of this release.
        podMonitorSelectorNilUsesHelmValues: false
        serviceMonitorSelectorNilUsesHelmValues: false
        probeSelectorNilUsesHelmValues: false
        ruleSelectorNilUsesHelmValues: false
        retention: 1d
        retentionSize: 1GB
        resources:
          requests:
            cpu: 50m
            memory: 256Mi
          limits:
            memory: 1Gi
