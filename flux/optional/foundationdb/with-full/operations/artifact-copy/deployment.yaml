apiVersion: apps/v1
kind: Deployment
metadata:
  name: artifact-copy
  namespace: flux-system
  labels:
    app.kubernetes.io/name: artifact-copy
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: artifact-copy
  template:
    metadata:
      labels:
        app.kubernetes.io/name: artifact-copy
    spec:
      serviceAccountName: artifact-copy
      priorityClassName: service
      # Flux applies what it saves (docs/architecture-decisions/security.md).
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: copy # the image has bash, curl and jq
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          workingDir: /tmp
          command: [tini, -g, --, bash, -c]
          args:
            - |
              while true; do
                if bash /scripts/copy-artifact.sh https://kubernetes.default.svc /var/run/secrets/kubernetes.io/serviceaccount; then
                  touch current
                else
                  rm -f current
                fi
                sleep 10
              done
          readinessProbe: # for `flux inferadb status` and the alert StandbyArtifactMissing
            exec:
              command: [test, -e, /tmp/current]
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: scripts, mountPath: /scripts, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: scripts
          configMap:
            name: copy-artifact
        - name: tmp
          emptyDir: { sizeLimit: 64Mi }
