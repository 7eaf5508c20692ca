# Adds to the built-in role `view`. Neither role can read Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: inferadb-viewer
rules:
  - apiGroups: [""]
    resources: [nodes, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups:
      - admissionregistration.k8s.io
      - apiextensions.k8s.io
      - apps.foundationdb.org
      - barmancloud.cnpg.io
      - cilium.io
      - flagger.app
      - fluxcd.controlplane.io
      - gateway.envoyproxy.io
      - gateway.networking.k8s.io
      - k8up.io
      - monitoring.coreos.com
      - policies.kyverno.io
      - postgresql.cnpg.io
      - rbac.authorization.k8s.io
      - scheduling.k8s.io
      - storage.k8s.io
      - tailscale.com
    resources: ["*"]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: inferadb-viewer
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: inferadb-viewer
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:viewers
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:operators
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:database-admins
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: inferadb-view
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: view
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:viewers
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:operators
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:database-admins
