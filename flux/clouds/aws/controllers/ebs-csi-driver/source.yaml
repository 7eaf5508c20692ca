apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: aws-ebs-csi-driver
  namespace: flux-system
spec:
  interval: 12h
  url: oci://registry.k8s.io/provider-aws/charts/aws-ebs-csi-driver
  ref:
    tag: 2.64.0
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
