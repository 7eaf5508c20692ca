# On AWS, only the role of this service account can delete backups.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fdb-expiry
  namespace: inferadb
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: fdb-backup-expiry
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-backup-expiry
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
    inferadb.com/backup-credentials: "true"
spec:
  schedule: "17 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 21600
      template:
        metadata:
          labels:
            app.kubernetes.io/name: fdb-backup-expiry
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
              command: [tini, -g, --, /agent/fdb-agent, expire-backups, "--days=${FDB_BACKUP_RETENTION_DAYS}"]
              env:
                - name: DATABASE_ROLE
                  value: ${DATABASE_ROLE}
                - name: FDB_BACKUP_URL
                  value: ${FDB_BACKUP_URL}
                - name: TMPDIR
                  value: /scratch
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
                - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
          volumes:
            - name: scratch
              emptyDir: { sizeLimit: 4Gi }
            - name: fdb-tls
              secret:
                secretName: fdb-tools-tls
