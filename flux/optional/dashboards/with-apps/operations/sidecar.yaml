# Loads each ConfigMap with the label `grafana_dashboard`.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: grafana
  namespace: monitoring
spec:
  values:
    automountServiceAccountToken: true
    serviceAccount:
      name: grafana
    sidecar:
      resources:
        requests: { cpu: 10m, memory: 64Mi }
        limits: { memory: 256Mi }
      dashboards:
        enabled: true
        resource: configmap
        searchNamespace: ALL
        skipReload: true # it would need a password. Grafana reads the folder every 30 seconds
