apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: loki
  namespace: monitoring
spec:
  values:
    loki:
      storage:
        s3:
          endpoint: ${BUCKET_HOST}
    singleBinary:
      extraEnvFrom:
        - secretRef: { name: loki-key }
