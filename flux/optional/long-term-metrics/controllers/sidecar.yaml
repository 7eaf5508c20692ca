apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    prometheus:
      serviceAccount:
        create: false
        name: thanos
      prometheusSpec:
        thanos:
          objectStorageConfigFile: /var/run/bucket/config.yaml
          volumeMounts:
            - { name: bucket, mountPath: /var/run/bucket, readOnly: true }
