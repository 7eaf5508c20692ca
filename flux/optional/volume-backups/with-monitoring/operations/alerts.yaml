apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: volume-backups
  namespace: monitoring
spec:
  groups:
    - name: volume-backups
      rules:
        # K8up keeps the last failed Job after later ones have succeeded. A backup that still fails has a newer Job.
        - alert: VolumeBackupFailed
          expr: |
            max by (namespace) (
              kube_job_failed{namespace=~"${APP_NAMES}", job_name=~"(backup|prune)-volumes-.+", condition="true"} == 1
              unless on (namespace, job_name) time() - kube_job_created > 31 * 3600
            )
          for: 5m
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/VolumeBackupFailed
          annotations:
            summary: A backup of the volumes in {{ $labels.namespace }} has failed.
            description: Start another backup, and read its log.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/volumes.md#repair-the-backups
        # Also without the operator, and for a claim that it skips. The wait lets a claim get its first daily backup.
        - alert: VolumeBackupOld
          expr: |
            max by (namespace, persistentvolumeclaim) (kube_persistentvolumeclaim_status_phase{namespace=~"${APP_NAMES}", phase="Bound"}) == 1
            unless on (namespace, persistentvolumeclaim) (
              label_replace(time() - kube_volume_backup_time < 6 * 3600, "persistentvolumeclaim", "$1", "path", "/data/(.+)")
              or kube_persistentvolumeclaim_labels{label_cnpg_io_cluster!=""}
              or kube_persistentvolumeclaim_annotations{annotation_k8up_io_backup="false"}
            )
          for: 25h
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/VolumeBackupOld
          annotations:
            summary: The claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has had no backup for more than a day.
            description: Start a backup, and read its log and that of K8up.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/volumes.md#repair-the-backups
