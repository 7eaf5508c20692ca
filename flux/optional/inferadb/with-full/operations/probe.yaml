# Every region probes the shared name, so a standby notices that the active region is gone.
apiVersion: monitoring.coreos.com/v1
kind: Probe
metadata:
  name: public-endpoint
  namespace: monitoring
spec:
  jobName: public-endpoint
  module: public
  prober:
    url: blackbox-exporter.monitoring:9115
  targets:
    staticConfig:
      static:
        - https://${DNS_RECORD}.${DNS_ZONE}/healthz
