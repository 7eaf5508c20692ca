apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The stand-ins for operators have no metrics.
  - target: { kind: PrometheusRule, name: monitoring }
    patch: |
      - { op: test, path: /spec/groups/0/rules/2/alert, value: TargetMissing }
      - { op: remove, path: /spec/groups/0/rules/2 }
