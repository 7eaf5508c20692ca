# Restores the backup into an empty database inside the pod, and compares it with the live one.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: fdb-restore-test
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-restore-test
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
    inferadb.com/backup-credentials: "true"
    inferadb.com/database-role: active
spec:
  schedule: "0 4 1 * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 21600
      ttlSecondsAfterFinished: 172800 # long enough to read its log. The volume is billed until then
      template:
        metadata:
          labels:
            app.kubernetes.io/name: fdb-restore-test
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
          nodeSelector:
            inferadb.com/pool: database # for their memory
          tolerations:
            - { key: dedicated, value: database, effect: NoSchedule }
          containers:
            - name: foundationdb
              image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
              command: [tini, -g, --, /agent/fdb-agent, test-restore, /scratch]
              env:
                - name: FDB_CLUSTER_FILE
                  value: /var/run/fdb/cluster-file
                - name: FDB_NETWORK_OPTION_TRACE_LOG_GROUP
                  value: fdb-tools
                - name: TMPDIR
                  value: /scratch
                - name: FDB_TLS_CERTIFICATE_FILE
                  value: /var/run/fdb-tls/tls.crt
                - name: FDB_TLS_KEY_FILE
                  value: /var/run/fdb-tls/tls.key
              resources:
                requests:
                  cpu: 500m
                  memory: 3Gi
                limits:
                  memory: 6Gi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: agent, mountPath: /agent, readOnly: true }
                - { name: scratch, mountPath: /scratch }
                - { name: fdb-cluster-file, mountPath: /var/run/fdb, readOnly: true }
                - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
          volumes:
            - name: scratch
              ephemeral: # it goes with the pod
                volumeClaimTemplate:
                  spec:
                    accessModes: [ReadWriteOnce]
                    storageClassName: scratch
                    resources:
                      requests:
                        storage: ${FDB_RESTORE_TEST_SIZE}
            - name: fdb-cluster-file
              configMap:
                name: inferadb-fdb-config
            - name: fdb-tls
              secret:
                secretName: fdb-tools-tls
