# Alertmanager. All alerts go to the receiver `page`. With Slack, warnings go to `notify` instead.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
patches:
  - path: values.yaml
