# Reads the bucket and its replica. The metrics of the backup only say what the database believes.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: fdb-backup-check
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-backup-check
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
    inferadb.com/backup-credentials: "true"
    inferadb.com/database-role: active
spec:
  schedule: "17 14 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels:
            app.kubernetes.io/name: fdb-backup-check
            app.kubernetes.io/component: database
            app.kubernetes.io/part-of: inferadb
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          priorityClassName: background
          securityContext:
            runAsNonRoot: true
            runAsUser: 4059
            runAsGroup: 4059
            fsGroup: 4059
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: foundationdb
              image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
              command:
                - tini
                - -g
                - --
                - /agent/fdb-agent
                - check-backups
                - --days=${FDB_BACKUP_RETENTION_DAYS}
                - --kept-since=${FDB_BACKUP_KEPT_SINCE}
                - --replica=${FDB_BACKUP_REPLICA}
              env:
                - name: FDB_BACKUP_URL
                  value: ${FDB_BACKUP_URL}
                - name: TMPDIR
                  value: /scratch
                - name: MASTER_KEY_FINGERPRINT_FILE
                  value: /var/run/master-key/fingerprint
                - name: FDB_TLS_CERTIFICATE_FILE
                  value: /var/run/fdb-tls/tls.crt
                - name: FDB_TLS_KEY_FILE
                  value: /var/run/fdb-tls/tls.key
              resources:
                requests:
                  cpu: 100m
                  memory: 256Mi
                limits:
                  memory: 2Gi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: agent, mountPath: /agent, readOnly: true }
                - { name: scratch, mountPath: /scratch }
                - { name: master-key-fingerprint, mountPath: /var/run/master-key, readOnly: true }
                - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
          volumes:
            - name: scratch
              emptyDir: { sizeLimit: 4Gi }
            - name: master-key-fingerprint
              secret:
                secretName: master-key-fingerprint
                optional: true
            - name: fdb-tls
              secret:
                secretName: fdb-tools-tls
