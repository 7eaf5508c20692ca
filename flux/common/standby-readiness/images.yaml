# Keeps the images of engine and control on each node that could run them. The kubelet deletes no image that a pod uses.
# They are volumes, so that they need no program that sleeps, and are pulled by their tags.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: standby-images
  namespace: inferadb
  labels:
    app.kubernetes.io/name: standby-images
    app.kubernetes.io/part-of: inferadb
spec:
  revisionHistoryLimit: 3
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 100% # the pods serve nothing, and a failover needs the new images
  selector:
    matchLabels:
      app.kubernetes.io/name: standby-images
  template:
    metadata:
      labels:
        app.kubernetes.io/name: standby-images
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
      tolerations:
        - key: spot-instance
          value: "true"
          effect: NoSchedule
      containers:
        - name: sleep # with the image of the services' init containers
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
          volumeMounts:
            - { name: engine, mountPath: /images/engine, readOnly: true }
            - { name: control, mountPath: /images/control, readOnly: true }
      volumes: # each environment sets the tags
        - name: engine
          image:
            reference: ghcr.io/inferadb/engine
        - name: control
          image:
            reference: ghcr.io/inferadb/control
