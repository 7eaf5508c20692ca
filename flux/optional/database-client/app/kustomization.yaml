# For an app with `database: true`. The Kustomization `app-NAME` has the patches of its pods.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - client
  - cluster-file.yaml
  - variables.yaml
patches:
  - target: { kind: Namespace }
    patch: |
      - op: add
        path: /metadata/labels/inferadb.com~1database-client
        value: "true"
