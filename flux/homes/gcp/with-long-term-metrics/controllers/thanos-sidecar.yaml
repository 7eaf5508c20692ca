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
              - name: GOOGLE_APPLICATION_CREDENTIALS
                value: /var/run/secrets/google/credentials.json
            volumeMounts:
              - { name: google, mountPath: /var/run/secrets/google, readOnly: true }
        volumes:
          - name: bucket
            configMap:
              name: thanos
              items:
                - { key: OBJSTORE_CONFIG, path: config.yaml }
          - name: google
            projected:
              sources:
                - serviceAccountToken:
                    audience: https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
                    path: token
                - configMap: { name: google-credentials }
