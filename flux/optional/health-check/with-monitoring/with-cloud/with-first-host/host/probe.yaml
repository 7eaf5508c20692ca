# The app as clients reach it: through DNS and the load balancer, and with its certificate. It comes with that certificate,
# because an earlier probe would make the cluster's resolver remember that the host has no record.
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: app-public-${APP}
  namespace: monitoring
spec:
  jobName: app-public
  module: app
  prober:
    url: blackbox-exporter.monitoring:9115
  targets:
    staticConfig:
      static:
        - https://${APP_HOST}/healthz/${APP}
      labels:
        app: ${APP}
