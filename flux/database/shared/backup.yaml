# The agents start the backup themselves, without a FoundationDBBackup: docs/architecture-decisions/database.md
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fdb-backup-agent
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-backup-agent
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
    inferadb.com/backup-credentials: "true"
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # deleting it does not stop the backup, whose mutations then fill the disks
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-backup-agent
  template:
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
              app.kubernetes.io/name: fdb-backup-agent
      containers:
        - name: foundationdb
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, back-up]
          env:
            - name: FDB_BACKUP_URL
              value: ${FDB_BACKUP_URL}
            - name: SNAPSHOT_INTERVAL
              value: ${FDB_BACKUP_SNAPSHOT_SECONDS}s
            - name: FDB_CLUSTER_FILE
              value: /var/run/fdb/cluster-file
            - name: FDB_NETWORK_OPTION_TRACE_LOG_GROUP
              value: fdb-tools
            - name: TMPDIR
              value: /scratch
            - name: MASTER_KEY_FINGERPRINT_FILE
              value: /var/run/master-key/fingerprint
            - name: ABANDONED_BACKUP_FILE
              value: /var/run/abandoned-backup/name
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
            - { name: agent, mountPath: /agent, readOnly: true }
            - { name: fdb-cluster-file, mountPath: /var/run/fdb, readOnly: true }
            - { name: scratch, mountPath: /scratch }
            - { name: master-key-fingerprint, mountPath: /var/run/master-key, readOnly: true }
            - { name: abandoned-backup, mountPath: /var/run/abandoned-backup, readOnly: true }
            - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 16Mi }
        - name: fdb-cluster-file
          configMap:
            name: inferadb-fdb-config # written by the operator
        - name: scratch
          emptyDir: { sizeLimit: 4Gi }
        - name: master-key-fingerprint
          secret:
            secretName: master-key-fingerprint
            optional: true
        - name: abandoned-backup
          configMap:
            name: abandoned-backup # a person creates it to open a new database: docs/runbooks/fdb-restore.md
            optional: true
        - name: fdb-tls
          secret:
            secretName: fdb-tools-tls
