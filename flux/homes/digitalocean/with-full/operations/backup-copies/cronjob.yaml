apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup-copies
spec:
  schedule: 37 * * * *
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 1
      activeDeadlineSeconds: 21600 # the next Job continues where this one ends
      template:
        metadata:
          labels:
            app.kubernetes.io/name: backup-copies
        spec:
          priorityClassName: infrastructure
          # Root on a worker has the keys of the apps and of the database, and must not get this one too.
          nodeSelector:
            node-role.kubernetes.io/control-plane: ""
          tolerations:
            - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: copy
              image: docker.io/rclone/rclone:1.73.3
              imagePullPolicy: IfNotPresent
              # `sync` passes on a deletion too, but only hides the object: the bucket of the copies keeps each earlier version. With
              # two remotes, the data passes through this pod, because Spaces cannot copy between all buckets of a region.
              # The excluded objects are unencrypted, and only exist during a restore of etcd.
              command:
                - sh
                - -c
                - |
                  status=0
                  for bucket in $BUCKETS; do
                    rclone sync "backups:$bucket" "copies:$COPIES/$bucket" --checksum --fast-list --config=/dev/null --s3-no-check-bucket \
                      --exclude='/restore/{etcd.snapshot,secrets.yaml}' --stats-log-level=NOTICE --stats-one-line || status=1
                  done
                  exit $status
              env:
                - name: BUCKETS
                  value: ${BACKUP_COPIES_SOURCES}
                - name: COPIES
                  value: ${BACKUP_COPIES_BUCKET}
                - { name: RCLONE_CONFIG_BACKUPS_TYPE, value: s3 }
                - { name: RCLONE_CONFIG_COPIES_TYPE, value: s3 }
                - { name: RCLONE_S3_PROVIDER, value: DigitalOcean }
                - { name: RCLONE_S3_ENV_AUTH, value: "true" }
                - name: RCLONE_S3_ENDPOINT
                  value: ${BACKUP_COPIES_HOST}
              envFrom:
                - secretRef: { name: bucket-key }
              resources:
                requests:
                  cpu: 50m
                  memory: 64Mi
                limits:
                  memory: 1Gi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
