apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: aws-node-termination-handler
  namespace: flux-system
spec:
  interval: 12h
  url: oci://public.ecr.aws/aws-ec2/helm/aws-node-termination-handler
  ref:
    tag: 0.27.6
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
