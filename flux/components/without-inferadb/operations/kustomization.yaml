# For `inferadb: false`: no alerts about services that do not exist.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: PrometheusRule
      name: services|slo-.*
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata:
        name: any
