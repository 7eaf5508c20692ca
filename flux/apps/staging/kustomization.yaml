apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../aws
  - image-updates
images:
  - name: ghcr.io/inferadb/engine
    newName: ${IMAGE_REPOSITORY}/engine
    newTag: main-a31e3c3-1768110286 # {"$imagepolicy": "flux-system:engine-main:tag"}
  - name: ghcr.io/inferadb/control
    newName: ${IMAGE_REPOSITORY}/control
    newTag: main-1f3c7a2-1768713631 # {"$imagepolicy": "flux-system:control-main:tag"}
  - name: ghcr.io/inferadb/dashboard
    newName: ${IMAGE_REPOSITORY}/dashboard
    newTag: main-42ef251-1768950422 # {"$imagepolicy": "flux-system:dashboard-main:tag"}
