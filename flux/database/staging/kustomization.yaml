apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../aws
patches:
  - path: cluster.yaml
    target:
      kind: FoundationDBCluster
  - path: region-gate.yaml
