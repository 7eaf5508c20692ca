apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: node-exporter
  namespace: node-exporter
  annotations:
    waive.inferadb.com/chart-value: the chart copies `containerSecurityContext` into the pod
spec:
  interval: 1h
  timeout: 10m
  releaseName: node-exporter
  chartRef:
    kind: OCIRepository
    name: node-exporter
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
    nameOverride: node-exporter
    priorityClassName: auxiliary
    # On the host network, it could read the instance metadata. Without it, these collectors would describe the pod.
    hostNetwork: false
    hostPID: false
    extraArgs:
      - --no-collector.netdev
      - --no-collector.netstat
      - --no-collector.sockstat
      - --collector.filesystem.mount-points-include=^/var$
    service: { enabled: false }
    resources:
      requests: { cpu: 10m, memory: 24Mi }
      limits: { memory: 128Mi }
    containerSecurityContext:
      allowPrivilegeEscalation: false
      capabilities: { drop: [ALL] }
      seccompProfile: { type: RuntimeDefault }
