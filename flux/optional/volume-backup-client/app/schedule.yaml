# K8up finds the app's claims at each backup. The home adds the bucket.
apiVersion: k8up.io/v1
kind: Schedule
metadata:
  name: volumes
  namespace: ${APP}
spec:
  podConfigRef:
    name: volumes
  backend:
    repoPasswordSecretRef: { name: volume-backups, key: password }
  backup:
    schedule: "@daily-random"
    activeDeadlineSeconds: 21600
    labelSelectors:
      - matchExpressions:
          - { key: cnpg.io/cluster, operator: DoesNotExist } # PostgreSQL has its own backups
  prune:
    schedule: "@weekly-random"
    activeDeadlineSeconds: 21600
    # restic counts only days that have a backup, for each claim. So the last backups of a deleted claim stay.
    retention:
      keepDaily: ${APP_BACKUP_DAYS}
      keepLast: ${APP_BACKUP_DAYS}
