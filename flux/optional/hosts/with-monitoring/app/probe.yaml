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
