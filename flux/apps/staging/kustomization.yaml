apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../shared
  - image-updates
# The defaults apply until image-updates has found a build. ../image-repository would not match a tag with a variable.
images:
  - name: ghcr.io/inferadb/engine
    newName: ${IMAGE_REPOSITORY}/engine
    newTag: ${ENGINE_TAG:=main-1768110286-a31e3c3}
  - name: ghcr.io/inferadb/control
    newName: ${IMAGE_REPOSITORY}/control
    newTag: ${CONTROL_TAG:=main-1768713631-1f3c7a2}
  - name: ghcr.io/inferadb/dashboard
    newName: ${IMAGE_REPOSITORY}/dashboard
    newTag: ${DASHBOARD_TAG:=main-1768950422-42ef251}
