# Query Prometheus and silence alerts.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: inferadb-operator
  namespace: monitoring
rules:
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: inferadb-operator
  namespace: monitoring
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: inferadb-operator
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:operators
