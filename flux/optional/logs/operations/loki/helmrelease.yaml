# One process. The cloud's component adds the bucket and the schema.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: loki
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: loki
  chartRef:
    kind: OCIRepository
    name: loki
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
    deploymentMode: Monolithic
    loki:
      auth_enabled: false
      analytics: { reporting_enabled: false }
      commonConfig: { replication_factor: 1 }
      compactor: { retention_enabled: true }
      structuredConfig:
        ingester:
          wal:
            replay_memory_ceiling: 1GB # the default is above the container's limit, so each start could be killed
        limits_config:
          retention_period: "${LOGS_RETENTION}"
          deletion_mode: disabled # or whoever reaches Loki could erase the audit log
          max_line_size_truncate: true # or it drops large audit events. The user and the object come first in a line
    memberlist:
      service:
        publishNotReadyAddresses: true # Loki exits if it cannot find itself, and a replay can take minutes
    singleBinary:
      replicas: 1
      priorityClassName: auxiliary
      resources:
        requests: { cpu: 100m, memory: 512Mi }
        limits: { memory: 2Gi }
      sidecar: false
      persistence: { storageClass: fast-ssd, size: 10Gi }
    serviceAccount:
      name: loki
    rbac: { namespaced: true }
    sidecar:
      rules: { enabled: false }
    backend: { replicas: 0 }
    read: { replicas: 0 }
    write: { replicas: 0 }
    chunksCache: { enabled: false }
    resultsCache: { enabled: false }
    gateway: { enabled: false }
    lokiCanary: { enabled: false }
    ruler: { enabled: false }
    test: { enabled: false }
