# Finds the newest tag of the app's image. The cluster's folder adds the image, the filter, and the name of the variables.
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: version-${APP}
  namespace: flux-system
  annotations:
    fluxcd.controlplane.io/reconcileEvery: 5m
spec:
  type: OCIArtifactTag
status:
  exportedInputs: [] # the API server ignores it. The offline commands see the app before its first tag
---
# Passes that tag to the root Kustomization. With its digest, a tag that moves cannot change what was tested.
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata:
  name: version-${APP}
  namespace: flux-system
spec:
  inputsFrom:
    - kind: ResourceSetInputProvider
      name: version-${APP}
  resourcesTemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: version-${APP}
      namespace: flux-system
      labels:
        reconcile.fluxcd.io/watch: Enabled
    data:
      << inputs.variable >>_IMAGE: << inputs.image | quote >>
      << inputs.variable >>_TAG: << printf "%s@%s" inputs.tag inputs.digest | quote >>
