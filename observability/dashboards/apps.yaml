title: Your apps
question: Do your apps meet their objectives?
folder: dashboards/with-apps/operations
panels:
  - title: Health checks that pass
    unit: percentunit
    legend: "{{app}} {{job}}"
    query: avg by (app, job) (probe_success{cluster="$cluster", app!=""})
  - title: Requests
    unit: reqps
    legend: "{{app}}"
    query: app:requests:rate2m{cluster="$cluster"}
  - title: Failed requests
    unit: percentunit
    legend: "{{app}}"
    query: app:errors:rate2m{cluster="$cluster"} / (app:requests:rate2m{cluster="$cluster"} > 0)
  - title: Requests above the latency objective
    unit: percentunit
    legend: "{{app}}"
    query: app:slow:rate2m{cluster="$cluster"} / (app:timed:rate2m{cluster="$cluster"} > 0)
