# The volume only has recent metrics. Terraform's `observability_retention_days` is for object storage.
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
      prometheusSpec:
        retention: 7d
        retentionSize: 16GB # leaves room for compaction
        storageSpec:
          volumeClaimTemplate:
            spec:
              storageClassName: fast-ssd
              accessModes: [ReadWriteOnce]
              resources:
                requests:
                  storage: 20Gi
        resources:
          requests:
            cpu: 200m
            memory: 1Gi
          limits:
            memory: 2Gi
