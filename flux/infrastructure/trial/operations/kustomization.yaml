apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/operations
# The trial's pools are fixed, so it leaves out these parts of the cloud's component.
patches:
  - target:
      namespace: cluster-autoscaler|node-termination-handler
    patch: |
      apiVersion: v1
      kind: Any
      metadata:
        name: any
      $patch: delete
  - target:
      name: cluster-autoscaler
    patch: |
      apiVersion: v1
      kind: Any
      metadata:
        name: any
      $patch: delete
