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
      retryInterval: 2m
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
      enabled: false # it needs the host network, where it could read the instance metadata
    # Talos binds the first two to loopback, etcd needs a client certificate, and Cilium replaces kube-proxy.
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
      rules: # groups whose metrics are not collected
        alertmanager: false
        kubePrometheusNodeRecording: false
        network: false
        node: false
        nodeExporterAlerting: false
        nodeExporterRecording: false
        windows: false
      disabled:
        PrometheusNotConnectedToAlertmanagers: true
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
          region: ${REGION}
        # Select all monitors and rules, not only those of this release.
        podMonitorSelectorNilUsesHelmValues: false
        serviceMonitorSelectorNilUsesHelmValues: false
        ruleSelectorNilUsesHelmValues: false
        retention: 1d
        retentionSize: 1GB
        resources:
          requests:
            cpu: 50m
            memory: 256Mi
          limits:
            memory: 1Gi
