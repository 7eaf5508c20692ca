# The hold on the pool `database` and on the cluster, and the agent that answers the provider in it: ../README.md#resize-the-pool
apiVersion: v1
kind: ConfigMap
metadata:
  name: fdb-holder
  namespace: kube-system
  labels:
    inferadb.com/hold: foundationdb
  annotations:
    kustomize.toolkit.fluxcd.io/ssa: IfNotPresent # it holds the nodes before the agent runs, and then belongs to the agent
    kustomize.toolkit.fluxcd.io/prune: disabled # it stays as long as the database
data:
  hold.json: '{"format": 1, "pools": ["database"]}'
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fdb-holder
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-holder
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-holder
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fdb-holder
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
    spec:
      serviceAccountName: fdb-holder
      priorityClassName: service
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        fsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: holder
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, hold, "http://fdb-status:8080/report"]
          resources:
            requests:
              cpu: 5m
              memory: 32Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-fdb-holder-api-server
  namespace: inferadb
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-holder
  egress:
    - toEntities: [kube-apiserver]
      toPorts:
        - ports:
            - { port: "6443", protocol: TCP }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fdb-holder
  namespace: inferadb
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fdb-holder
  namespace: inferadb
rules:
  # The admission policy fdb-holder limits this to the number of processes.
  - apiGroups: [apps.foundationdb.org]
    resources: [foundationdbclusters]
    resourceNames: [inferadb-fdb]
    verbs: [get, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    resourceNames: [fdb-storage, fdb-log, fdb-stateless]
    verbs: [get, patch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fdb-holder
  namespace: inferadb
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: fdb-holder
subjects:
  - kind: ServiceAccount
    name: fdb-holder
    namespace: inferadb
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fdb-holder
  namespace: kube-system
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [inferadb-pools]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [fdb-holder]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fdb-holder
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: fdb-holder
subjects:
  - kind: ServiceAccount
    name: fdb-holder
    namespace: inferadb
