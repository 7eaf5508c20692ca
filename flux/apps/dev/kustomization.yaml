apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../without-canaries
  - secrets.yaml
images:
  - name: ghcr.io/inferadb/engine
    newTag: v1.2.3
  - name: ghcr.io/inferadb/control
    newTag: v1.2.3
  - name: ghcr.io/inferadb/dashboard
    newTag: v1.2.3
transformers:
  - ../image-repository
patches:
  - target:
      kind: Deployment
      name: inferadb-(engine|control|dashboard)
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests
        value: { cpu: 10m, memory: 64Mi }
