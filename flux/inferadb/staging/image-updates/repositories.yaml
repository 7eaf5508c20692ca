# Finds the newest build of each main branch. The operator sorts tags alphabetically, so the time comes first.
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: engine
  namespace: flux-system
  annotations:
    fluxcd.controlplane.io/reconcileEvery: 5m
spec:
  type: OCIArtifactTag
  url: oci://${IMAGE_REPOSITORY}/engine
  filter:
    includeTag: ^main-[0-9]{10}-[0-9a-f]{7,40}$
    limit: 1
---
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: control
  namespace: flux-system
  annotations:
    fluxcd.controlplane.io/reconcileEvery: 5m
spec:
  type: OCIArtifactTag
  url: oci://${IMAGE_REPOSITORY}/control
  filter:
    includeTag: ^main-[0-9]{10}-[0-9a-f]{7,40}$
    limit: 1
---
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: dashboard
  namespace: flux-system
  annotations:
    fluxcd.controlplane.io/reconcileEvery: 5m
spec:
  type: OCIArtifactTag
  url: oci://${IMAGE_REPOSITORY}/dashboard
  filter:
    includeTag: ^main-[0-9]{10}-[0-9a-f]{7,40}$
    limit: 1
