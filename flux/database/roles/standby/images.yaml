# Keeps FoundationDB's image and the agent's on each node, so that a failover needs no registry for the backup agents and the
# clients' libraries. The kubelet deletes no image that a pod uses.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: fdb-images
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-images
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  revisionHistoryLimit: 3
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 100% # the pods serve nothing
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-images
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fdb-images
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
    spec:
      automountServiceAccountToken: false
      priorityClassName: auxiliary
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: foundationdb
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, sleep, infinity]
          resources:
            requests:
              cpu: 5m
              memory: 8Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
      initContainers:
        - name: agent
          image: ${FDB_AGENT_REPOSITORY}:${FDB_AGENT_TAG}
          imagePullPolicy: IfNotPresent
          command: ["true"]
          resources:
            requests:
              cpu: 5m
              memory: 8Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
