apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/controllers
  - ../../base/controllers/external-secrets
  - ../../base/controllers/kubelet-serving-cert-approver
components:
  - ../../shared/controllers
patches:
  - path: envoy-gateway.yaml
  # The trial's pools are fixed, so it leaves out these parts of the cloud's component.
  - target:
      namespace: cluster-autoscaler|node-termination-handler
    patch: |
      apiVersion: v1
      kind: Any
      metadata:
        name: any
      $patch: delete
  - target:
      name: cluster-autoscaler|(aws-)?node-termination-handler|preemption-handler
    patch: |
      apiVersion: v1
      kind: Any
      metadata:
        name: any
      $patch: delete
