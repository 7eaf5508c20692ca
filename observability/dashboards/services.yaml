title: Services and SLOs
question: Do engine, control and dashboard meet their objectives?
folder: inferadb/with-dashboards/operations
panels:
  - title: Remaining error budget
    unit: percentunit
    legend: "{{sloth_id}}"
    query: slo:period_error_budget_remaining:ratio{cluster="$cluster"}
  - title: Burn rate
    unit: short
    legend: "{{sloth_id}}"
    query: slo:current_burn_rate:ratio{cluster="$cluster"}
  - title: Failed requests
    unit: percentunit
    legend: "{{service}}"
    query: service:errors:rate2m{cluster="$cluster"} / (service:requests:rate2m{cluster="$cluster"} > 0)
  - title: Responses
    unit: reqps
    legend: "{{service}} {{envoy_response_code}}"
    query: service_code:responses:rate2m{cluster="$cluster"}
  - title: Latency, 99th percentile
    unit: ms
    legend: "{{service}}"
    query: histogram_quantile(0.99, service_le:response_milliseconds:rate2m{cluster="$cluster"})
  - title: Ready pods
    unit: short
    legend: "{{service}}"
    query: service:ready_pods:max{cluster="$cluster"}
  - title: Requests of each engine pod
    unit: reqps
    legend: "{{pod}}"
    query: pod:inferadb_requests:rate2m{cluster="$cluster"}
  - title: Traffic of canaries
    unit: percent
    legend: "{{workload}}"
    query: max by (workload) (flagger_canary_weight{cluster="$cluster", workload!~".+-primary"})
