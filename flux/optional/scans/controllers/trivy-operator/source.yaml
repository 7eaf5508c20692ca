apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: trivy-operator
  namespace: flux-system
spec:
  interval: 12h
  url: oci://ghcr.io/aquasecurity/helm-charts/trivy-operator
  ref:
    tag: 0.34.0
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
