apiVersion: builtin
kind: ImageTagTransformer
metadata:
  name: engine
imageTag:
  name: ghcr.io/inferadb/engine
  newName: ${IMAGE_REPOSITORY}/engine
---
apiVersion: builtin
kind: ImageTagTransformer
metadata:
  name: control
imageTag:
  name: ghcr.io/inferadb/control
  newName: ${IMAGE_REPOSITORY}/control
---
apiVersion: builtin
kind: ImageTagTransformer
metadata:
  name: dashboard
imageTag:
  name: ghcr.io/inferadb/dashboard
  newName: ${IMAGE_REPOSITORY}/dashboard
