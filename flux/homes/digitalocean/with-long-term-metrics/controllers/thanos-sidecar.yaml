# Prometheus starts before the key exists. So its sidecar gets a file that can appear later, and no variables.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    prometheus:
      prometheusSpec:
        containers:
          - name: thanos-sidecar
            env:
              - name: AWS_SHARED_CREDENTIALS_FILE
                value: /var/run/bucket/credentials
        volumes:
          - name: bucket
            projected:
              sources:
                - secret:
                    name: thanos-credentials
                    optional: true
                - configMap:
                    name: thanos
                    items:
                      - { key: OBJSTORE_CONFIG, path: config.yaml }
