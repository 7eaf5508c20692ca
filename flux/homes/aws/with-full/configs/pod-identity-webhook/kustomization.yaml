# Gives a pod the token and the environment variables for the IAM role in the annotation `eks.amazonaws.com/role-arn` of its
# service account.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - network-policies.yaml
  - rbac.yaml
  - certificates.yaml
  - deployment.yaml
  - webhook.yaml
