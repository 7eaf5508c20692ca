# Copies the agent into the volume `agent` of the database's own workloads, which run it in FoundationDB's image:
# docs/architecture-decisions/database.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: deployment.yaml
    target:
      kind: Deployment
      labelSelector: app.kubernetes.io/component=database
  - path: cronjob.yaml
    target:
      kind: CronJob
      labelSelector: app.kubernetes.io/component=database
