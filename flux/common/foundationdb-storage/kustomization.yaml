# Connects Deployments with the label `inferadb.com/storage: required` to FoundationDB: flux/database/README.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - client
patches:
  - path: pod.yaml
    target:
      kind: Deployment
      labelSelector: inferadb.com/storage=required
  - path: container.yaml
    target:
      kind: Deployment
      labelSelector: inferadb.com/storage=required
  - path: engine.yaml
    target:
      kind: Deployment
      labelSelector: inferadb.com/storage=required,app.kubernetes.io/component=engine
  - path: control.yaml
    target:
      kind: Deployment
      labelSelector: inferadb.com/storage=required,app.kubernetes.io/component=control
