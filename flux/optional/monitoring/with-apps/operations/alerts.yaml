apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: apps
  namespace: monitoring
spec:
  groups:
    - name: apps
      rules:
        - alert: AppVolumeFilling
          expr: |
            min by (namespace, persistentvolumeclaim) (
              kubelet_volume_stats_available_bytes{namespace=~"${APP_NAMES}"} / kubelet_volume_stats_capacity_bytes
            ) < 0.1
          for: 5m
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/AppVolumeFilling
          annotations:
            summary: Only {{ $value | humanizePercentage }} of {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is free.
            description: Writes fail when the volume is full. Enlarge the claim.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/app-errors.md#enlarge-a-volume
        # A CronJob keeps its failed Job, also after a later one has succeeded.
        - alert: AppJobFailed
          expr: |
            max by (namespace, job_name) (kube_job_failed{namespace=~"${APP_NAMES}", job_name!~"(backup|prune)-volumes-.+", condition="true"}) == 1
            unless on (namespace, job_name) (
              label_replace(max by (namespace, job_name, owner_name) (kube_job_owner{owner_kind="CronJob"}), "cronjob", "$1", "owner_name", "(.+)")
              * on (namespace, job_name) group_left () max by (namespace, job_name) (kube_job_created)
              < on (namespace, cronjob) group_left () max by (namespace, cronjob) (kube_cronjob_status_last_successful_time)
            )
          for: 5m
          labels:
            severity: critical
            incident: namespace-{{ $labels.namespace }}/AppJobFailed
          annotations:
            summary: The Job {{ $labels.namespace }}/{{ $labels.job_name }} has failed.
            description: Run `kubectl -n {{ $labels.namespace }} logs job/{{ $labels.job_name }}`.
            dashboard_url: ${DASHBOARD_URL/UID/apps}
            runbook_url: ${RUNBOOKS_URL}/app-errors.md#repair-a-failed-job
