# Flux applies the app's manifests as this account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: app-${APP}
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # Flux needs it to delete the objects of a removed app
automountServiceAccountToken: false
---
# Flux installs the app's Helm releases as this account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: helm
  namespace: ${APP}
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # Flux needs it to uninstall the releases of a removed app
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: app-deployer
  namespace: ${APP}
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # Flux needs it to delete the objects of a removed app
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: app-deployer
subjects:
  - kind: ServiceAccount
    name: app-${APP}
    namespace: flux-system
  - kind: ServiceAccount
    name: helm
    namespace: ${APP}
