# A standby copies the active region's database: docs/runbooks/region-failover.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - agents
  - alerts.yaml
  - images.yaml
  - network-policies.yaml
patches:
  # The agents accept all routes that they can see, so this region must not offer a route to its own pods.
  - patch: |
      apiVersion: v1
      kind: Any
      metadata:
        name: any
      $patch: delete
    target:
      labelSelector: inferadb.com/database-role=active
