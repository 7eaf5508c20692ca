apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: flagger
  namespace: flux-system
spec:
  interval: 12h
  url: oci://ghcr.io/fluxcd/charts/flagger
  ref:
    tag: 1.44.0
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
