apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata:
  name: cluster-file-${APP}
  namespace: flux-system
  annotations:
    fluxcd.controlplane.io/reconcileEvery: 1m # the operator rewrites the file when a coordinator changes
spec:
  resources:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: inferadb-fdb-config
        namespace: ${APP}
        annotations:
          fluxcd.controlplane.io/copyFrom: inferadb/inferadb-fdb-config
          flagger.app/config-tracking: disabled # clients must read the current cluster file, not a copy
