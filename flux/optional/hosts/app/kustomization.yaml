# For an app with `hosts`. Its listeners are in the cluster's configs.yaml, and each host has
# its own Kustomization for its certificate.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
