# What staging and production have in common.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - keys
  - email-secret.yaml
  - network-policies.yaml
components:
  - canaries
patches:
  - path: email.yaml
  # From the gateway, through prometheus-adapter. Without the metric, the engine still scales up on CPU, but not down.
  - target:
      kind: HorizontalPodAutoscaler
      name: inferadb-engine
    patch: |
      - op: add
        path: /spec/metrics/-
        value:
          type: Pods
          pods:
            metric: { name: inferadb_requests_per_second }
            target: { type: AverageValue, averageValue: 1k }
