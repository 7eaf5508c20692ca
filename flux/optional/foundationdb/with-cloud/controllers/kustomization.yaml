# The API server evaluates these policies itself, so they apply even when no pod runs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - fdb-holder.yaml
  - fdb-layout.yaml
  - fdb-pods.yaml
  - fdb-volume-size.yaml
