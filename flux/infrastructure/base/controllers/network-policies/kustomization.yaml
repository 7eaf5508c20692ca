# Policies for the namespaces that this tree does not create. docs/reference/network-policies.md lists what all policies allow.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - default-deny.yaml
  - flux-system.yaml
  - kube-system.yaml
  - metadata-service.yaml
