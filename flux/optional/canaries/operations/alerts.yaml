apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: releases
  namespace: monitoring
spec:
  groups:
    - name: releases
      rules:
        # 1 if the last canary had the promoted template, and so released a Secret or a ConfigMap. Flagger does not record that.
        - record: canary:same_template:bool
          expr: |
            group by (namespace, name) (kube_canary_applied_info{phase="Progressing"} and on (namespace, name, spec) kube_canary_promoted_info)
            or 0 * group by (namespace, name) (kube_canary_applied_info{phase="Progressing"})
        # A Canary stays `Failed` after the change is reverted. It then has the promoted template again.
        - alert: CanaryFailed
          expr: |
            max by (namespace, name) (flagger_canary_status) == 2
            unless on (namespace, name) (
              kube_canary_applied_info and on (namespace, name, spec) kube_canary_promoted_info
              unless on (namespace, name) last_over_time(canary:same_template:bool[30d]) == 1
            )
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: Flagger has rolled back {{ $labels.namespace }}/{{ $labels.name }}.
            description: The old version serves all requests. Run `kubectl -n {{ $labels.namespace }} describe canary/{{ $labels.name }}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md#roll-back-a-version
        - alert: CanaryStuck
          expr: max by (namespace, name) (flagger_canary_status) == 0
          for: 1h
          labels:
            severity: warning
          annotations:
            summary: The canary of {{ $labels.namespace }}/{{ $labels.name }} has run for an hour.
            description: Run `kubectl -n {{ $labels.namespace }} describe canary/{{ $labels.name }}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md#roll-back-a-version
