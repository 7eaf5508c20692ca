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
    resourceNames:
      - artifact-copy-0
      - artifact-copy-1
      - artifact-copy-2
      - artifact-copy-3
      - artifact-copy-4
      - artifact-copy-5
      - artifact-copy-6
      - artifact-copy-7
      - release-copy-0
      - release-copy-1
      - release-copy-2
      - release-copy-3
      - release-copy-4
      - release-copy-5
      - release-copy-6
      - release-copy-7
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
