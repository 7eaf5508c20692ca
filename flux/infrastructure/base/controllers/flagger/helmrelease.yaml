apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: flagger
  namespace: flagger-system
spec:
  interval: 1h
  timeout: 10m
  releaseName: flagger
  chartRef:
    kind: OCIRepository
    name: flagger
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
    meshProvider: gatewayapi:v1
    metricsServer: http://prometheus-operated.monitoring:9090
    namespace: inferadb
    noCrossNamespaceRefs: true
    selectorLabels: app.kubernetes.io/name
    includeLabelPrefix: app.kubernetes.io # primary Deployments get the same labels
    podPriorityClassName: infrastructure
    securityContext:
      context:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        capabilities:
          drop: [ALL]
        seccompProfile:
          type: RuntimeDefault
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 512Mi
