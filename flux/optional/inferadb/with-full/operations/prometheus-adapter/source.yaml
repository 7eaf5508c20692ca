apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: prometheus-adapter
  namespace: flux-system
spec:
  interval: 12h
  url: oci://ghcr.io/prometheus-community/charts/prometheus-adapter
  ref:
    tag: 5.3.0
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
