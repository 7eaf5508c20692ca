# The standby database is locked, so engine and control could never become ready. Kubernetes deletes what Flagger created with
# each Canary.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      labelSelector: app.kubernetes.io/component in (engine, control)
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata:
        name: any
