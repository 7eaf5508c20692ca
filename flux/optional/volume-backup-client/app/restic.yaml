# K8up 2.16.1 reports success for a backup that could not read some files (restic/cli/command.go), and for a restore that has failed
# (restic/cli/restore.go). So it calls restic through this script, which ends it in both cases.
apiVersion: v1
kind: ConfigMap
metadata:
  name: volume-backups
  namespace: ${APP}
data:
  restic: |
    #!/bin/sh
    case $1 in
      backup | restore) restic "$@" || { sleep 1; kill -KILL $PPID; } ;; # K8up logs the error first
      *) exec restic "$@" ;;
    esac
---
# restic needs a password, but this one is no secret. The bucket's permissions protect the backups, so no lost key makes them useless.
# Never change it: each existing repository only opens with it.
apiVersion: v1
kind: Secret
metadata:
  name: volume-backups
  namespace: ${APP}
stringData:
  password: volume-backups
