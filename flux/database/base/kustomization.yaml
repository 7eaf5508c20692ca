# The database of one region: ../README.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: inferadb
resources:
  - admins.yaml
  - alerts.yaml
  - certificates.yaml
  - client-access.yaml
  - cluster.yaml
  - network-policies.yaml
  - pod-monitors.yaml
  - rbac.yaml
  - region-gate.yaml
  - status.yaml
components:
  - ../../common/fdb-agent
