# Must be the version in terraform/talos/patches/common/cilium.yaml, which clusters are bootstrapped with.
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: cilium
  namespace: flux-system
spec:
  interval: 12h
  url: oci://quay.io/cilium/charts/cilium
  ref:
    tag: 1.20.6
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
