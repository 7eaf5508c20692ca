# For an app with `hosts`. Its listeners are in the cluster's kustomization.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - certificate.yaml
  - health-check.yaml
  - network-policies.yaml
