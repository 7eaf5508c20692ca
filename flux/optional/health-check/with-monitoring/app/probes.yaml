# The app in this region.
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: app-gateway-${APP}
  namespace: monitoring
spec:
  jobName: app-gateway
  module: gateway
  prober:
    url: blackbox-exporter.monitoring:9115
  targets:
    staticConfig:
      static:
        - https://envoy-public.envoy-gateway-system/healthz/${APP}
      labels:
        app: ${APP}
---
# The same path through the app's own route, which can be wrong while the pods are well.
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: app-route-${APP}
  namespace: monitoring
spec:
  jobName: app-route
  module: route
  params:
    - name: hostname
      values:
        - ${APP_HOST}
  prober:
    url: blackbox-exporter.monitoring:9115
  targets:
    staticConfig:
      static:
        - https://envoy-public.envoy-gateway-system${APP_HEALTH}
      labels:
        app: ${APP}
