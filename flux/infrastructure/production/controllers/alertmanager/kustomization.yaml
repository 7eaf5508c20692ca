# Sends all alerts to Slack, and critical ones to PagerDuty too. The credentials come from ../../operations.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
patches:
  - path: values.yaml
