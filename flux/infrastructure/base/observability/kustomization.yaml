# What staging and production add to `operations`: docs/operate/observability.md. The components `controllers` and `configs` belong to it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - alloy
  - blackbox-exporter
  - grafana
  - hubble
  - loki
  - node-exporter
  - opencost
  - prometheus-adapter
  - pushgateway
  - rules
  - tempo
  - thanos
  - network-policies.yaml
