# What the platform gives each of your apps, in the Kustomization `platform-APP`. Components add to it: docs/operate/own-apps.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace
  - quota.yaml
  - service-account.yaml
