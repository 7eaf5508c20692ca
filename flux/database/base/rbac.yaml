# In each pod, fdb-kubernetes-monitor reports its configuration to the operator in annotations. The admission policy
# fdb-pods limits it to that.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fdb-server
  namespace: inferadb
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fdb-server
  namespace: inferadb
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fdb-server
  namespace: inferadb
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: fdb-server
subjects:
  - kind: ServiceAccount
    name: fdb-server
    namespace: inferadb
