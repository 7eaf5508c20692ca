apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - key.yaml
patches:
  - target:
      kind: HelmRelease
      name: tempo
    patch: |
      - op: add
        path: /spec/values/tempo/extraEnv
        value:
          - { name: AWS_SHARED_CREDENTIALS_FILE, value: /var/run/key/credentials }
      - op: add
        path: /spec/values/tempo/extraVolumeMounts/-
        value: { name: key, mountPath: /var/run/key, readOnly: true }
      - op: add
        path: /spec/values/extraVolumes/-
        value: { name: key, secret: { secretName: tempo-credentials } }
