# Makes drains wait until the data is replicated again. The budget `fdb-storage` counts this pod, which is only ready while a node
# may go down. The servers cannot have such a probe: an unready pod loses its DNS name, and the operator replaces it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fdb-drain-guard
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-drain-guard
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 1
  strategy:
    type: Recreate # a second pod would allow a second drain
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-drain-guard
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fdb-drain-guard
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
        foundationdb.org/fdb-process-class: storage
    spec:
      automountServiceAccountToken: false
      priorityClassName: service
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        fsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: guard
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, sleep, infinity]
          readinessProbe:
            exec:
              command: [/agent/fdb-agent, drain-guard, "http://fdb-status:8080/drain"]
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1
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
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
---
# A log process can be a coordinator, so the budget `fdb-log` counts this pod, which is only ready while all coordinators answer. It
# does not wait for the data: the storage server of the same node may already be evicted, and cannot return until the drain ends.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fdb-log-drain-guard
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-log-drain-guard
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 1
  strategy:
    type: Recreate # a second pod would allow a second drain
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-log-drain-guard
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fdb-log-drain-guard
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
        foundationdb.org/fdb-process-class: log
    spec:
      automountServiceAccountToken: false
      priorityClassName: service
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        fsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: guard
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, sleep, infinity]
          readinessProbe:
            exec:
              command: [/agent/fdb-agent, drain-guard, "http://fdb-status:8080/drain/log"]
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1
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
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
