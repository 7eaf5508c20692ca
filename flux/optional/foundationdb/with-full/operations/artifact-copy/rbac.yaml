apiVersion: v1
kind: ServiceAccount
metadata:
  name: artifact-copy
  namespace: flux-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: artifact-copy
  namespace: flux-system
rules:
  - apiGroups: [source.toolkit.fluxcd.io]
    resources: [gitrepositories, ocirepositories]
    resourceNames: [flux-system, release]
    verbs: [get]
  - apiGroups: [kustomize.toolkit.fluxcd.io]
    resources: [kustomizations]
    resourceNames: [sources]
    verbs: [get]
  # This gives no say in what Flux applies: source-controller deletes a file that does not have the digest in its status.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [artifact-copy, release-copy]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: artifact-copy
  namespace: flux-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: artifact-copy
subjects:
  - kind: ServiceAccount
    name: artifact-copy
    namespace: flux-system
