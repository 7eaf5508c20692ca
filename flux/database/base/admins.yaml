# Database administrators run fdbcli and steer the operator. The admission policy `database-admins` limits that to some pods and
# fields.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: inferadb-database-admin
rules:
  - apiGroups: [apps.foundationdb.org]
    resources: [foundationdbclusters]
    verbs: [update, patch]
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: inferadb-database-admin
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: inferadb-database-admin
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:database-admins
