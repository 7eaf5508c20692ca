# What each cluster on a cloud runs in addition to base/controllers: ../README.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - admission-policies
components:
  - on-control-plane
