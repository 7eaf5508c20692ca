# The chart also installs the definitions of the Gateway API.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: envoy-gateway
  namespace: envoy-gateway-system
spec:
  interval: 1h
  timeout: 10m
  releaseName: envoy-gateway
  chartRef:
    kind: OCIRepository
    name: envoy-gateway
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
    deployment:
      replicas: 2 # proxies get their endpoints from the controller, and cannot start without it
      priorityClassName: infrastructure
      envoyGateway:
        resources:
          requests:
            cpu: 50m
            memory: 256Mi
          limits:
            memory: 1Gi
      pod:
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                control-plane: envoy-gateway
    podDisruptionBudget:
      maxUnavailable: 1
    certgen:
      job:
        pod:
          labels:
            app.kubernetes.io/name: envoy-gateway-certgen
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            memory: 256Mi
    topologyInjector:
      enabled: false # a webhook that only zone-aware routing needs
