# Two replicas in different zones, so that the loss of a zone raises alerts. Their volumes only have recent metrics:
# Terraform's `observability_retention_days` is for object storage.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    kubelet:
      serviceMonitor:
        insecureSkipVerify: false # the cluster's CA signs their certificates
    kube-state-metrics:
      replicas: 2
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: kube-state-metrics
    prometheus:
      podDisruptionBudget:
        enabled: true
      prometheusSpec:
        replicas: 2
        podAntiAffinityTopologyKey: topology.kubernetes.io/zone
        retention: 31d # the SLOs' period
        retentionSize: 40GB # leaves room for compaction
        storageSpec:
          volumeClaimTemplate:
            spec:
              storageClassName: fast-ssd
              accessModes: [ReadWriteOnce]
              resources:
                requests:
                  storage: 50Gi
        resources:
          requests:
            cpu: 300m
            memory: 2Gi
          limits:
            memory: 4Gi
