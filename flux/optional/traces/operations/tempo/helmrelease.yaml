# One process. The cloud's component adds the bucket. Traces that it has not uploaded yet are lost with the pod.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tempo
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: tempo
  chartRef:
    kind: OCIRepository
    name: tempo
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
    priorityClassName: background
    serviceAccount:
      name: tempo
      automountServiceAccountToken: false
    tempo:
      retention: ${TRACES_RETENTION}
      reportingEnabled: false
      memBallastSizeMbs: 0
      ingester: { max_block_duration: 5m, flush_all_on_shutdown: true }
      resources:
        requests: { cpu: 50m, memory: 256Mi }
        limits: { memory: 1Gi }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      extraVolumeMounts:
        - { name: data, mountPath: /var/tempo }
    extraVolumes:
      - name: data
        emptyDir: { sizeLimit: 5Gi }
