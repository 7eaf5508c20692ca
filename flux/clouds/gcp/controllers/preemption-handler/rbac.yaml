apiVersion: v1
kind: ServiceAccount
metadata:
  name: preemption-handler
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: preemption-handler
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [get, patch] }
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: preemption-handler
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: preemption-handler }
subjects:
  - { kind: ServiceAccount, name: preemption-handler, namespace: kube-system }
