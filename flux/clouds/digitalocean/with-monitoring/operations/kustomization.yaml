apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../../../common/opencost-default-prices
patches:
  # DigitalOcean has no spot nodes, so all pods would count as a fallback.
  - target:
      kind: PrometheusRule
      name: cost
    patch: |
      - op: test
        path: /spec/groups/0/rules/4/alert
        value: SpotFallbackOverBudget
      - op: remove
        path: /spec/groups/0/rules/4
