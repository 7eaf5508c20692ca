apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - deployment.yaml
  - service-account.yaml
  - autoscaler.yaml
  - disruption-budget.yaml
  - network-policies.yaml
  - traffic-policy.yaml
  - service.yaml
  - dashboard-route.yaml
  - pod-monitor.yaml
labels:
  - includeTemplates: true
    pairs:
      app.kubernetes.io/component: control
      app.kubernetes.io/part-of: inferadb
