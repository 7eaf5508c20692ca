apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment
      name: thanos-(compactor|store)
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: google, mountPath: /var/run/secrets/google, readOnly: true }
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: google
          projected:
            sources:
              - serviceAccountToken:
                  audience: https://iam.googleapis.com/${GCP_IDENTITY_PROVIDER}
                  path: token
              - configMap: { name: google-credentials }
