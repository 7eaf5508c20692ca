apiVersion: v1
kind: ServiceAccount
metadata:
  name: buckets-${APP}
  namespace: secret-store
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: buckets-${APP}
  namespace: secret-store
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      - bucket-${REGION}-pg-${APP}
      - bucket-${REGION}-pv-${APP}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: buckets-${APP}
  namespace: secret-store
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: buckets-${APP}
subjects:
  - kind: ServiceAccount
    name: buckets-${APP}
    namespace: secret-store
