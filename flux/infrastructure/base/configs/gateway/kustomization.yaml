apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - network-policies.yaml
  - proxy.yaml
  - default-certificate.yaml
  - gateway.yaml
  - client-traffic.yaml
  - allowed-clients.yaml
  - redirect.yaml
