apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../without-canaries
  - secrets.yaml
images:
  - name: ghcr.io/inferadb/engine
    newName: ${IMAGE_REPOSITORY}/engine
    newTag: v1.2.3 # {"$imagepolicy": "flux-system:engine-release:tag"}
  - name: ghcr.io/inferadb/control
    newName: ${IMAGE_REPOSITORY}/control
    newTag: v1.2.3 # {"$imagepolicy": "flux-system:control-release:tag"}
  - name: ghcr.io/inferadb/dashboard
    newName: ${IMAGE_REPOSITORY}/dashboard
    newTag: v1.2.3 # {"$imagepolicy": "flux-system:dashboard-release:tag"}
patches:
  - target:
      kind: Deployment
      name: inferadb-(engine|control|dashboard)
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests
        value: { cpu: 10m, memory: 64Mi }
