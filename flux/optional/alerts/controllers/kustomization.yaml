# Alertmanager. Critical alerts go to the receiver `page`, and the others to `notify`.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - network-policies.yaml
patches:
  - path: values.yaml
