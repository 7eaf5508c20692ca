apiVersion: v1
kind: ServiceAccount
metadata:
  name: apps-${APP}
  namespace: secret-store
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: apps-${APP}
  namespace: secret-store
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      - bucket-${REGION}-pg-${APP}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: apps-${APP}
  namespace: secret-store
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: apps-${APP}
subjects:
  - kind: ServiceAccount
    name: apps-${APP}
    namespace: secret-store
