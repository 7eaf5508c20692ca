# A PodMonitor for each controller, with the rule that lets Prometheus in.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cert-manager.yaml
  - cilium-operator.yaml
  - coredns.yaml
  - external-secrets.yaml
  - flux.yaml
  - flux-operator.yaml
  - metrics-server.yaml
