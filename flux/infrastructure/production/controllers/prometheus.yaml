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
    prometheus:
      podDisruptionBudget:
        enabled: true
      prometheusSpec:
        replicas: 2
        podAntiAffinityTopologyKey: topology.kubernetes.io/zone
        retention: 15d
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
