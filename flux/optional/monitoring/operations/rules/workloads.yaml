apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: workloads
  namespace: monitoring
spec:
  groups:
    - name: workloads
      rules:
        - alert: PodCrashLooping
          expr: round(max by (namespace, pod) (increase(kube_pod_container_status_restarts_total[30m]))) > 3
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.pod }} has restarted {{ $value | humanize }} times in 30 minutes."
            description: Run `kubectl -n {{ $labels.namespace }} logs pod/{{ $labels.pod }} --all-containers --previous`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        - alert: DeploymentDegraded
          expr: |
            max by (namespace, deployment) (kube_deployment_spec_replicas - kube_deployment_status_replicas_available) > 0
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanize }} pods of {{ $labels.namespace }}/{{ $labels.deployment }} are not ready."
            description: Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        - alert: StatefulSetDegraded
          expr: |
            max by (namespace, statefulset) (kube_statefulset_replicas - kube_statefulset_status_replicas_ready) > 0
          for: 20m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanize }} pods of {{ $labels.namespace }}/{{ $labels.statefulset }} are not ready."
            description: Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        - alert: DaemonSetDegraded
          expr: max by (namespace, daemonset) (kube_daemonset_status_number_unavailable) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanize }} pods of {{ $labels.namespace }}/{{ $labels.daemonset }} are not ready."
            description: Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        - alert: AutoscalerAtMaximum
          expr: |
            max by (namespace, horizontalpodautoscaler) (
              kube_horizontalpodautoscaler_status_desired_replicas
              >= kube_horizontalpodautoscaler_spec_max_replicas
              > kube_horizontalpodautoscaler_spec_min_replicas
            )
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.namespace }}/{{ $labels.horizontalpodautoscaler }} runs its maximum of {{ $value | humanize }} pods."
            description: Raise its maximum, and the quota of its namespace.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        - alert: VolumeFilling
          expr: |
            min by (namespace, persistentvolumeclaim) (kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes) < 0.1
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Only {{ $value | humanizePercentage }} of {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} is free.
            description: Enlarge the claim.
            dashboard_url: ${DASHBOARD_URL/UID/region}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        # A failing object is `Unknown` during each retry. flux-operator has a metric for each of its own kinds.
        - alert: FluxResourceNotReady
          expr: |
            max by (kind, exported_namespace, name) (
              flux_resource_info{ready!="True", suspended="False", namespace!~"${APP_NAMES}"}
              or flux_instance_info{ready!="True", suspended="False", namespace!~"${APP_NAMES}"}
              or flux_resourceset_info{ready!="True", suspended="False", namespace!~"${APP_NAMES}"}
              or flux_resourcesetinputprovider_info{ready!="True", suspended="False", namespace!~"${APP_NAMES}"}
            )
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} is not ready."
            description: Flux cannot apply a commit. Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/flux}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        # It outlasts most outages of a Git host. An expired token does not end by itself.
        - alert: FluxCannotFetch
          expr: max(flux_resource_info{kind="GitRepository", exported_namespace="flux-system", name="flux-system", ready!="True", suspended="False", namespace!~"${APP_NAMES}"})
          for: 3h
          labels:
            severity: critical
            incident: git
          annotations:
            summary: ${CLUSTER_NAME} gets no commits.
            description: Flux' Git token may have expired. Run `flux inferadb status ${ENVIRONMENT}`.
            dashboard_url: ${DASHBOARD_URL/UID/flux}
            runbook_url: ${RUNBOOKS_URL}/workloads.md
        - alert: FluxResourceSuspended
          expr: |
            max by (kind, exported_namespace, name) (
              flux_resource_info{suspended="True", namespace!~"${APP_NAMES}"}
              or flux_instance_info{suspended="True", namespace!~"${APP_NAMES}"}
              or flux_resourceset_info{suspended="True", namespace!~"${APP_NAMES}"}
              or flux_resourcesetinputprovider_info{suspended="True", namespace!~"${APP_NAMES}"}
            )
          for: 4h
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.kind }} {{ $labels.exported_namespace }}/{{ $labels.name }} is still suspended."
            description: It gets no commits until you resume it.
            dashboard_url: ${DASHBOARD_URL/UID/flux}
            runbook_url: ${RUNBOOKS_URL}/break-glass.md#clean-up
