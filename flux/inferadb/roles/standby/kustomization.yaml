# The standby database is locked, so engine and control could never become ready. Kubernetes deletes what Flagger created with
# each Canary. Their secrets and images stay, so that a failover needs neither the secret store nor the registry.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../common/standby-readiness
patches:
  - target:
      labelSelector: app.kubernetes.io/component in (engine, control), inferadb.com/standby != keep
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata:
        name: any
  # The probe only stays for the dashboard's canary.
  - target:
      kind: Deployment
      name: probe
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: STANDBY, value: "true" }
