# Gives Grafana the metrics of all replicas of Prometheus, with the label `cluster`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - fleet.yaml
  - query.yaml
  - network-policies.yaml
  - pod-monitor.yaml
