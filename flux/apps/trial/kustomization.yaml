apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../without-canaries
  - ../shared/keys
images:
  - name: ghcr.io/inferadb/engine
    newTag: a31e3c3
  - name: ghcr.io/inferadb/control
    newTag: 1f3c7a2
  - name: ghcr.io/inferadb/dashboard
    newTag: 42ef251
transformers:
  - ../image-repository
