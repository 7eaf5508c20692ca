# The chart also installs the definitions of the Gateway API.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: envoy-gateway
  namespace: envoy-gateway-system
  annotations:
    waive.inferadb.com/chart-value: the chart copies config.envoyGateway into a ConfigMap, and has no defaults for its rate limit fields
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
      retryInterval: 2m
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
    config:
      envoyGateway:
        rateLimit:
          backend:
            type: Redis
            redis:
              url: valkey.envoy-gateway-system.svc:6379
          failClosed: false # without an answer, requests pass
          timeout: 50ms
        provider:
          kubernetes:
            # The controller creates the Deployment `envoy-ratelimit` from these values.
            rateLimitDeployment:
              replicas: 2
              container:
                resources:
                  requests:
                    cpu: 50m
                    memory: 64Mi
                  limits:
                    memory: 256Mi
              pod:
                topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: kubernetes.io/hostname
                    whenUnsatisfiable: ScheduleAnyway
                    labelSelector:
                      matchLabels:
                        app.kubernetes.io/name: envoy-ratelimit
              patch:
                type: StrategicMerge
                value:
                  spec:
                    template:
                      spec:
                        priorityClassName: infrastructure # the controller ignores `pod.priorityClassName` here
            rateLimitPDB:
              maxUnavailable: 1
