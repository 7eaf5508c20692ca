# Prometheus starts before the pod identity webhook, so its sidecar mounts the token itself.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    prometheus:
      prometheusSpec:
        podMetadata:
          annotations:
            eks.amazonaws.com/skip-containers: init-config-reloader,config-reloader,prometheus,thanos-sidecar
        containers:
          - name: thanos-sidecar
            env:
              - name: AWS_ROLE_ARN
                value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-thanos
              - name: AWS_WEB_IDENTITY_TOKEN_FILE
                value: /var/run/bucket/token
        volumes:
          - name: bucket
            projected:
              sources:
                - serviceAccountToken: { audience: sts.amazonaws.com, path: token }
                - configMap:
                    name: thanos
                    items:
                      - { key: OBJSTORE_CONFIG, path: config.yaml }
