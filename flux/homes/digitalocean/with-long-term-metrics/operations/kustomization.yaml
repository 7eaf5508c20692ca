apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - key.yaml
patches:
  - target:
      kind: Deployment
      name: thanos-(compactor|store)
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: AWS_SHARED_CREDENTIALS_FILE, value: /var/run/key/credentials }
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: key, mountPath: /var/run/key, readOnly: true }
      - op: add
        path: /spec/template/spec/volumes/-
        value: { name: key, secret: { secretName: thanos-credentials } }
