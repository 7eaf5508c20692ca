apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: pushgateway
  namespace: flux-system
spec:
  interval: 12h
  url: oci://ghcr.io/prometheus-community/charts/prometheus-pushgateway
  ref:
    tag: 3.8.0
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
