apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../without-canaries
  - secrets.yaml
transformers:
  - ../images
patches:
  - target:
      kind: Deployment
      name: inferadb-(engine|control|dashboard)
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests
        value: { cpu: 10m, memory: 64Mi }
