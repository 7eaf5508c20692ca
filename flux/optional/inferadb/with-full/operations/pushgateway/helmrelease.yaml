# Keeps the metrics of jobs, until it restarts.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: pushgateway
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: pushgateway
  chartRef:
    kind: OCIRepository
    name: pushgateway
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
    nameOverride: pushgateway
    priorityClassName: auxiliary
    automountServiceAccountToken: false
    resources:
      requests: { cpu: 10m, memory: 32Mi }
      limits: { memory: 64Mi }
    containerSecurityContext:
      allowPrivilegeEscalation: false
      capabilities: { drop: [ALL] }
      seccompProfile: { type: RuntimeDefault }
