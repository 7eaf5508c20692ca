apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: fdb-dr
resources:
  - namespace
  - credentials.yaml
  - deployment.yaml
  - network-policies.yaml
  - pod-monitor.yaml
components:
  - ../../../../common/fdb-agent
