# With this token, Vault asks the API server whose token a login has. The tokens of logins only open Vault.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault-reviewer
  namespace: external-secrets
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
metadata:
  name: vault-reviewer
  namespace: external-secrets
  annotations:
    kubernetes.io/service-account.name: vault-reviewer
type: kubernetes.io/service-account-token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: vault-reviewer
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: vault-reviewer
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: vault-reviewer
subjects:
  - kind: ServiceAccount
    name: vault-reviewer
    namespace: external-secrets
