apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../common/cluster-autoscaler
patches:
  - path: values.yaml
  # Only this namespace can use the host network.
  - target:
      kind: HelmRelease
    patch: |
      - op: replace
        path: /metadata/namespace
        value: kube-system
