# The account that the home admits to the app's bucket. A restored Cluster shares it with the running one, so neither may own it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: postgres
  namespace: ${APP}
---
# Barman's plugin 0.13.0 only grants this to the account with the Cluster's name (internal/cnpgi/operator/specs/role.go).
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: app-backups
  namespace: ${APP}
rules:
  - apiGroups: [barmancloud.cnpg.io]
    resources: [objectstores]
    resourceNames: [backups]
    verbs: [get, list, watch]
  - apiGroups: [barmancloud.cnpg.io]
    resources: [objectstores/status]
    resourceNames: [backups]
    verbs: [update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [backups]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: app-backups
  namespace: ${APP}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: app-backups
subjects:
  - kind: ServiceAccount
    name: postgres
    namespace: ${APP}
