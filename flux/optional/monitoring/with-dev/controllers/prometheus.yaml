# The API server's histograms would double Prometheus' memory.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    kubeApiServer:
      enabled: false
