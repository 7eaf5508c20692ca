apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policy.yaml
patches:
  - target: { kind: Namespace }
    patch: |
      - op: add
        path: /metadata/labels/inferadb.com~1egress
        value: listed
