# Serves Prometheus' metrics to Thanos.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    prometheus:
      prometheusSpec:
        thanos:
          resources:
            requests: { cpu: 20m, memory: 64Mi }
            limits: { memory: 512Mi }
