# The issuers of a cloud.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../optional/letsencrypt-production/configs
  - ../../optional/http-challenge/configs
