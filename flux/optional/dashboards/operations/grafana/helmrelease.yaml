# Only a port-forward reaches Grafana, so Kubernetes decides who has access. It has no users and keeps no state.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: grafana
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: grafana
  chartRef:
    kind: OCIRepository
    name: grafana
    namespace: flux-system
  install:
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    priorityClassName: background
    resources:
      requests: { cpu: 50m, memory: 192Mi }
      limits: { memory: 1Gi } # each bundled data source is a process
    rbac:
      create: false
    automountServiceAccountToken: false
    testFramework:
      enabled: false
    env:
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Editor # viewers cannot use Explore
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/inferadb/fleet.json
      GF_PLUGINS_PREINSTALL_AUTO_UPDATE: "false" # it cannot reach the internet
      # The proxy forwards any request, so it must not reach Loki. Queries of logs use another path.
      GF_SECURITY_DATA_SOURCE_PROXY_WHITELIST: thanos-fleet.monitoring:10902 tempo.monitoring:3200
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_UNIFIED_ALERTING_ENABLED: "false" # a webhook could write to Loki
      GF_USERS_VIEWERS_CAN_EDIT: "true" # keeps Explore once anonymous users can only be viewers
    dashboardProviders:
      dashboardproviders.yaml:
        apiVersion: 1
        providers:
          - name: inferadb
            type: file
            updateIntervalSeconds: 30
            options: { path: /var/lib/grafana/dashboards/inferadb }
    dashboardsConfigMaps:
      inferadb: grafana-dashboards
    # Grafana reads these files only when it starts. The chart restarts it when they change.
    datasources:
      metrics.yaml:
        apiVersion: 1
        datasources:
          - name: Metrics
            uid: metrics
            type: prometheus
            access: proxy
            url: http://thanos-fleet.monitoring:10902
            isDefault: true
            jsonData: { prometheusType: Thanos, timeInterval: 30s }
