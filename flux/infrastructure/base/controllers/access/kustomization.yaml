# Roles for people, from `--group` of a kubeconfig or from an OIDC token. The provider binds `inferadb:admins`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - viewers.yaml
  - operators.yaml
  - break-glass.yaml
