apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: tempo.yaml
  - target:
      kind: HelmRelease
      name: tempo
    patch: |
      - op: add
        path: /spec/values/tempo/extraVolumeMounts/-
        value: { name: google, mountPath: /var/run/secrets/google, readOnly: true }
      - op: add
        path: /spec/values/extraVolumes/-
        value:
          name: google
          projected:
            sources:
              - serviceAccountToken:
                  audience: https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
                  path: token
              - configMap: { name: google-credentials }
