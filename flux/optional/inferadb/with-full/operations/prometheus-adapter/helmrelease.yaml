# Serves the engine's requests per second to its autoscaler.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: prometheus-adapter
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: prometheus-adapter
  chartRef:
    kind: OCIRepository
    name: prometheus-adapter
    namespace: flux-system
  install:
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    replicas: 2 # while an aggregated API is down, no namespace can be deleted
    podDisruptionBudget: { enabled: true }
    priorityClassName: infrastructure
    logLevel: 1
    certManager: { enabled: true }
    prometheus:
      url: http://prometheus-operated.monitoring
    resources:
      requests: { cpu: 10m, memory: 64Mi }
      limits: { memory: 256Mi }
    rules:
      default: false
      custom:
        - seriesQuery: pod:inferadb_requests:rate2m{namespace!="", pod!=""}
          resources:
            overrides:
              namespace: { resource: namespace }
              pod: { resource: pod }
          name: { matches: .+, as: inferadb_requests_per_second }
          metricsQuery: sum by (<<.GroupBy>>) (<<.Series>>{<<.LabelMatchers>>})
