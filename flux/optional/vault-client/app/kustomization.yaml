apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - env.yaml
# It takes the name of the home's ExternalSecret, so that a switch updates the Secret in place.
patches:
  - target: { kind: ExternalSecret, name: env }
    patch: |
      $patch: delete
      apiVersion: external-secrets.io/v1
      kind: ExternalSecret
      metadata:
        name: env
  - target: { kind: ExternalSecret, name: env-from-vault }
    patch: |
      - op: replace
        path: /metadata/name
        value: env
