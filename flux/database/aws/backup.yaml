apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBBackup
metadata:
  name: inferadb-fdb
  namespace: inferadb
  labels:
    inferadb.com/backup-credentials: "true"
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # deleting it stops the agents but not the backup, whose mutations then fill the disks
spec:
  version: 7.3.79
  imageType: unified
  clusterName: inferadb-fdb
  agentCount: 2
  snapshotPeriodSeconds: ${FDB_BACKUP_SNAPSHOT_SECONDS}
  blobStoreConfiguration: # the parts of FDB_BACKUP_URL
    accountName: "@s3.${PROVIDER_REGION}.amazonaws.com"
    backupName: ${ENVIRONMENT}-${REGION}
    bucket: ${FDB_BACKUP_BUCKET}
    urlParameters:
      - region=${PROVIDER_REGION}
      - secure_connection=1
  mainContainer:
    imageConfigs:
      - baseImage: docker.io/foundationdb/fdb-kubernetes-monitor
  podTemplateSpec:
    metadata:
      labels:
        app.kubernetes.io/name: fdb-backup-agent
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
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
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              foundationdb.org/deployment-name: inferadb-fdb-backup-agents
      initContainers:
        - name: foundationdb-kubernetes-init # copies the cluster file
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
      containers:
        - name: foundationdb
          env:
            - name: FDB_TLS_CERTIFICATE_FILE
              value: /var/run/fdb-tls/tls.crt
            - name: FDB_TLS_KEY_FILE
              value: /var/run/fdb-tls/tls.key
          resources:
            requests:
              cpu: 100m
              memory: 512Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
      volumes:
        - name: fdb-tls
          secret:
            secretName: fdb-tools-tls
