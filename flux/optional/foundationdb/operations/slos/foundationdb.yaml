# Sloth generates this from observability/slos/. Do not edit: run `cargo xtask generate Sloth`.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  labels:
    app.kubernetes.io/component: SLO
    app.kubernetes.io/managed-by: sloth
  name: slo-foundationdb
  namespace: monitoring
spec:
  groups:
  - name: sloth-slo-sli-recordings-foundationdb-read
    rules:
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[5m])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[5m])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[5m])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 5m
      record: slo:sli_error:ratio_rate5m
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[30m])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[30m])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[30m])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 30m
      record: slo:sli_error:ratio_rate30m
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[1h])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[1h])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[1h])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 1h
      record: slo:sli_error:ratio_rate1h
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[2h])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[2h])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[2h])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 2h
      record: slo:sli_error:ratio_rate2h
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[6h])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[6h])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[6h])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 6h
      record: slo:sli_error:ratio_rate6h
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[1d])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[1d])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[1d])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 1d
      record: slo:sli_error:ratio_rate1d
    - expr: |
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[3d])) - sum(sum_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[3d])))
        /
        (sum(count_over_time(fdb_read_probe_success{namespace!~"${APP_NAMES}"}[3d])))
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 3d
      record: slo:sli_error:ratio_rate3d
    - expr: |
        sum_over_time(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"}[30d])
        / ignoring (sloth_window)
        count_over_time(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"}[30d])
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
        sloth_window: 30d
      record: slo:sli_error:ratio_rate30d
  - name: sloth-slo-meta-recordings-foundationdb-read
    rules:
    - expr: vector(0.9998999999999999)
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
      record: slo:objective:ratio
    - expr: vector(1-0.9998999999999999)
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
      record: slo:error_budget:ratio
    - expr: vector(30)
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
      record: slo:time_period:days
    - expr: |
        slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"}
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
      record: slo:current_burn_rate:ratio
    - expr: |
        slo:sli_error:ratio_rate30d{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"}
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
      record: slo:period_burn_rate:ratio
    - expr: 1 - slo:period_burn_rate:ratio{sloth_id="foundationdb-read", sloth_service="foundationdb",
        sloth_slo="read"}
      labels:
        sloth_id: foundationdb-read
        sloth_service: foundationdb
        sloth_slo: read
      record: slo:period_error_budget_remaining:ratio
    - expr: vector(1)
      labels:
        sloth_id: foundationdb-read
        sloth_mode: cli-gen-k8s
        sloth_objective: "99.99"
        sloth_service: foundationdb
        sloth_slo: read
        sloth_spec: sloth.slok.dev/v1
        sloth_version: dev
      record: sloth_slo_info
  - name: sloth-slo-alerts-foundationdb-read
    rules:
    - alert: FoundationDBReadBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        summary: '{{ $value | humanizePercentage }} of the database''s read probes
          fail.'
        title: (page) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error budget
          burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (14.4 * 0.00010000000000005117)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1h{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (14.4 * 0.00010000000000005117)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate30m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (6 * 0.00010000000000005117)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > 0.00010000000000005117) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate6h{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (6 * 0.00010000000000005117)) without (sloth_window)
        )
      labels:
        severity: warning
        sloth_severity: page
    - alert: FoundationDBReadBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        summary: '{{ $value | humanizePercentage }} of the database''s read probes
          fail.'
        title: (ticket) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error
          budget burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate2h{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (3 * 0.00010000000000005117)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > 0.00010000000000005117) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1d{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (3 * 0.00010000000000005117)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate6h{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (1 * 0.00010000000000005117)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > 0.00010000000000005117) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate3d{sloth_id="foundationdb-read", sloth_service="foundationdb", sloth_slo="read"} > (1 * 0.00010000000000005117)) without (sloth_window)
        )
      labels:
        severity: warning
        sloth_severity: ticket
  - name: sloth-slo-sli-recordings-foundationdb-write
    rules:
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[5m])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[5m])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[5m])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 5m
      record: slo:sli_error:ratio_rate5m
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[30m])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[30m])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[30m])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 30m
      record: slo:sli_error:ratio_rate30m
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[1h])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[1h])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[1h])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 1h
      record: slo:sli_error:ratio_rate1h
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[2h])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[2h])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[2h])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 2h
      record: slo:sli_error:ratio_rate2h
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[6h])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[6h])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[6h])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 6h
      record: slo:sli_error:ratio_rate6h
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[1d])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[1d])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[1d])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 1d
      record: slo:sli_error:ratio_rate1d
    - expr: |
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[3d])) - sum(sum_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[3d])))
        /
        (sum(count_over_time(fdb_commit_probe_success{namespace!~"${APP_NAMES}"}[3d])))
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 3d
      record: slo:sli_error:ratio_rate3d
    - expr: |
        sum_over_time(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"}[30d])
        / ignoring (sloth_window)
        count_over_time(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"}[30d])
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
        sloth_window: 30d
      record: slo:sli_error:ratio_rate30d
  - name: sloth-slo-meta-recordings-foundationdb-write
    rules:
    - expr: vector(0.9990000000000001)
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
      record: slo:objective:ratio
    - expr: vector(1-0.9990000000000001)
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
      record: slo:error_budget:ratio
    - expr: vector(30)
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
      record: slo:time_period:days
    - expr: |
        slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"}
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
      record: slo:current_burn_rate:ratio
    - expr: |
        slo:sli_error:ratio_rate30d{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"}
        / on(sloth_id, sloth_slo, sloth_service) group_left
        slo:error_budget:ratio{namespace="", sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"}
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
      record: slo:period_burn_rate:ratio
    - expr: 1 - slo:period_burn_rate:ratio{sloth_id="foundationdb-write", sloth_service="foundationdb",
        sloth_slo="write"}
      labels:
        sloth_id: foundationdb-write
        sloth_service: foundationdb
        sloth_slo: write
      record: slo:period_error_budget_remaining:ratio
    - expr: vector(1)
      labels:
        sloth_id: foundationdb-write
        sloth_mode: cli-gen-k8s
        sloth_objective: "99.9"
        sloth_service: foundationdb
        sloth_slo: write
        sloth_spec: sloth.slok.dev/v1
        sloth_version: dev
      record: sloth_slo_info
  - name: sloth-slo-alerts-foundationdb-write
    rules:
    - alert: FoundationDBWriteBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        summary: '{{ $value | humanizePercentage }} of the database''s commit probes
          fail.'
        title: (page) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error budget
          burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (14.4 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1h{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (14.4 * 0.0009999999999999432)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate30m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (6 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > 0.0009999999999999432) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate6h{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (6 * 0.0009999999999999432)) without (sloth_window)
        )
      labels:
        severity: warning
        sloth_severity: page
    - alert: FoundationDBWriteBudgetBurn
      annotations:
        dashboard_url: ${DASHBOARD_URL/UID/foundationdb}
        description: At this rate, the error budget does not last 30 days.
        runbook_url: ${RUNBOOKS_URL}/fdb-cluster-recovery.md
        summary: '{{ $value | humanizePercentage }} of the database''s commit probes
          fail.'
        title: (ticket) {{$labels.sloth_service}} {{$labels.sloth_slo}} SLO error
          budget burn rate is too fast.
      expr: |
        (
            max(slo:sli_error:ratio_rate2h{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (3 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > 0.0009999999999999432) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate1d{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (3 * 0.0009999999999999432)) without (sloth_window)
        )
        or
        (
            max(slo:sli_error:ratio_rate6h{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (1 * 0.0009999999999999432)) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate5m{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > 0.0009999999999999432) without (sloth_window)
            and
            max(slo:sli_error:ratio_rate3d{sloth_id="foundationdb-write", sloth_service="foundationdb", sloth_slo="write"} > (1 * 0.0009999999999999432)) without (sloth_window)
        )
      labels:
        severity: warning
        sloth_severity: ticket
