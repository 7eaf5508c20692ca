# Sloth generates this from observability/slos/. Do not edit: run `cargo xtask generate Sloth`.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  labels:
    app.kubernetes.io/component: SLO
    app.kubernetes.io/managed-by: sloth
  name: slo-engine
  namespace: monitoring
spec:
  groups:
  - name: sloth-slo-sli-recordings-engine-availability
    rules:
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[5m])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[5m])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 5m
      record: slo:sli_error:ratio_rate5m
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[30m])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[30m])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 30m
      record: slo:sli_error:ratio_rate30m
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[1h])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[1h])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 1h
      record: slo:sli_error:ratio_rate1h
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[2h])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[2h])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 2h
      record: slo:sli_error:ratio_rate2h
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[6h])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[6h])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 6h
      record: slo:sli_error:ratio_rate6h
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[1d])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[1d])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 1d
      record: slo:sli_error:ratio_rate1d
    - expr: |
        (sum(sum_over_time(service:errors:rate2m{service="engine", namespace!~"${APP_NAMES}"}[3d])))
        /
        (sum(sum_over_time(service:requests:rate2m{service="engine", namespace!~"${APP_NAMES}"}[3d])) > 0)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 3d
      record: slo:sli_error:ratio_rate3d
    - expr: |
        sum_over_time(slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"}[30d])
        / ignoring (sloth_window)
        count_over_time(slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"}[30d])
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
        sloth_window: 30d
      record: slo:sli_error:ratio_rate30d
  - name: sloth-slo-meta-recordings-engine-availability
    rules:
    - expr: vector(0.9990000000000001)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
      record: slo:objective:ratio
    - expr: vector(1-0.9990000000000001)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
      record: slo:error_budget:ratio
    - expr: vector(30)
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
      record: slo:time_period:days
    - expr: |
        slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"}
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
      record: slo:current_burn_rate:ratio
    - expr: |
        slo:sli_error:ratio_rate30d{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"}
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
      record: slo:period_burn_rate:ratio
    - expr: 1 - slo:period_burn_rate:ratio{sloth_id="engine-availability", sloth_service="engine",
        sloth_slo="availability"}
      labels:
        sloth_id: engine-availability
        sloth_service: engine
        sloth_slo: availability
      record: slo:period_error_budget_remaining:ratio
    - expr: vector(1)
      labels:
        sloth_id: engine-availability
        sloth_mode: cli-gen-k8s
        sloth_objective: "99.9"
        sloth_service: engine
        sloth_slo: availability
        sloth_spec: sloth.slok.dev/v1
        sloth_version: dev
      record: sloth_slo_info
  - name: sloth-slo-alerts-engine-availability
    rules:
    - alert: EngineAvailabilityBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/services}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/service-errors.md
        summary: '{{ $value | humanizePercentage }} of the requests to the engine
          fail.'
        title: (page) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error budget
          burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (14.4 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1h{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (14.4 * 0.0009999999999999432)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate30m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (6 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > 0.0009999999999999432) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate6h{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (6 * 0.0009999999999999432)) without (sloth_window)
        )
      labels:
        incident: serving
        severity: critical
        sloth_severity: page
    - alert: EngineAvailabilityBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/services}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/service-errors.md
        summary: '{{ $value | humanizePercentage }} of the requests to the engine
          fail.'
        title: (ticket) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error
          budget burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate2h{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (3 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > 0.0009999999999999432) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1d{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (3 * 0.0009999999999999432)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate6h{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (1 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > 0.0009999999999999432) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate3d{sloth_id="engine-availability", sloth_service="engine", sloth_slo="availability"} > (1 * 0.0009999999999999432)) without (sloth_window)
        )
      labels:
        severity: warning
        sloth_severity: ticket
  - name: sloth-slo-sli-recordings-engine-latency
    rules:
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[5m]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[5m])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[5m])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 5m
      record: slo:sli_error:ratio_rate5m
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[30m]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[30m])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[30m])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 30m
      record: slo:sli_error:ratio_rate30m
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[1h]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[1h])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[1h])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 1h
      record: slo:sli_error:ratio_rate1h
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[2h]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[2h])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[2h])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 2h
      record: slo:sli_error:ratio_rate2h
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[6h]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[6h])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[6h])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 6h
      record: slo:sli_error:ratio_rate6h
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[1d]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[1d])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[1d])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 1d
      record: slo:sli_error:ratio_rate1d
    - expr: |
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[3d]))
        - sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="200.0", namespace!~"${APP_NAMES}"}[3d])))
        /
        (sum(sum_over_time(service_le:response_milliseconds:rate2m{service="engine", le="+Inf", namespace!~"${APP_NAMES}"}[3d])) > 0)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 3d
      record: slo:sli_error:ratio_rate3d
    - expr: |
        sum_over_time(slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"}[30d])
        / ignoring (sloth_window)
        count_over_time(slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"}[30d])
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
        sloth_window: 30d
      record: slo:sli_error:ratio_rate30d
  - name: sloth-slo-meta-recordings-engine-latency
    rules:
    - expr: vector(0.99)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
      record: slo:objective:ratio
    - expr: vector(1-0.99)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
      record: slo:error_budget:ratio
    - expr: vector(30)
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
      record: slo:time_period:days
    - expr: |
        slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"}
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
      record: slo:current_burn_rate:ratio
    - expr: |
        slo:sli_error:ratio_rate30d{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"}
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
      record: slo:period_burn_rate:ratio
    - expr: 1 - slo:period_burn_rate:ratio{sloth_id="engine-latency", sloth_service="engine",
        sloth_slo="latency"}
      labels:
        sloth_id: engine-latency
        sloth_service: engine
        sloth_slo: latency
      record: slo:period_error_budget_remaining:ratio
    - expr: vector(1)
      labels:
        sloth_id: engine-latency
        sloth_mode: cli-gen-k8s
        sloth_objective: "99"
        sloth_service: engine
        sloth_slo: latency
        sloth_spec: sloth.slok.dev/v1
        sloth_version: dev
      record: sloth_slo_info
  - name: sloth-slo-alerts-engine-latency
    rules:
    - alert: EngineLatencyBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/services}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/service-errors.md
        summary: '{{ $value | humanizePercentage }} of the requests to the engine
          take more than 200 ms.'
        title: (page) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error budget
          burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (14.4 * 0.01)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1h{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (14.4 * 0.01)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate30m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (6 * 0.01)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > 0.01) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate6h{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (6 * 0.01)) without (sloth_window)
        )
      labels:
        incident: serving
        severity: critical
        sloth_severity: page
    - alert: EngineLatencyBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/services}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/service-errors.md
        summary: '{{ $value | humanizePercentage }} of the requests to the engine
          take more than 200 ms.'
        title: (ticket) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error
          budget burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate2h{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (3 * 0.01)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > 0.01) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1d{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (3 * 0.01)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate6h{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (1 * 0.01)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > 0.01) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate3d{sloth_id="engine-latency", sloth_service="engine", sloth_slo="latency"} > (1 * 0.01)) without (sloth_window)
        )
      labels:
        severity: warning
        sloth_severity: ticket
