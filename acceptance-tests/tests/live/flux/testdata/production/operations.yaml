apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../infrastructure/base/observability/rules
  - ../../infrastructure/shared/operations/monitors
patches:
  # Dev does not run what these watch.
  - target: { namespace: kubelet-serving-cert-approver }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
  - target: { kind: PrometheusRule, name: cost|observability|machines }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
