apiVersion: builtin
kind: ImageTagTransformer
metadata:
  name: engine
imageTag:
  name: ghcr.io/inferadb/engine
  newName: ${IMAGE_REPOSITORY}/engine
  newTag: ${ENGINE_TAG}
fieldSpecs: # in addition to containers
  - path: spec/template/spec/volumes[]/image/reference
---
apiVersion: builtin
kind: ImageTagTransformer
metadata:
  name: control
imageTag:
  name: ghcr.io/inferadb/control
  newName: ${IMAGE_REPOSITORY}/control
  newTag: ${CONTROL_TAG}
fieldSpecs: # in addition to containers
  - path: spec/template/spec/volumes[]/image/reference
---
apiVersion: builtin
kind: ImageTagTransformer
metadata:
  name: dashboard
imageTag:
  name: ghcr.io/inferadb/dashboard
  newName: ${IMAGE_REPOSITORY}/dashboard
  newTag: ${DASHBOARD_TAG}
fieldSpecs: # in addition to containers
  - path: spec/template/spec/volumes[]/image/reference
