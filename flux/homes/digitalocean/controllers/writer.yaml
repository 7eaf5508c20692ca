# The account of the Kustomization `secrets`. A review cannot see what an encrypted file contains.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: secrets
  namespace: flux-system
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: writer
  namespace: secret-store
rules:
  - apiGroups: [""]
    resources: [configmaps, secrets]
    verbs: [get, list, watch, create, update, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: writer
  namespace: secret-store
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: writer
subjects:
  - kind: ServiceAccount
    name: secrets
    namespace: flux-system
