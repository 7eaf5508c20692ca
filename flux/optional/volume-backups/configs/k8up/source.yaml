apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: k8up
  namespace: flux-system
spec:
  interval: 12h
  url: oci://ghcr.io/k8up-io/k8up-chart/k8up
  ref:
    tag: 4.10.1
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
