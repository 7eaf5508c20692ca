# On a cloud, the secret store of a cluster whose Secrets come from Git or from Terraform. `../configs` has the other half.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../secret-store/reader
