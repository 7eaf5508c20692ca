apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/controllers
  - ../../base/controllers/flagger
  - ../../base/controllers/kubelet-serving-cert-approver
  - ../../base/controllers/trivy-operator
  - quota.yaml
components:
  - ../../base/observability/controllers
  - ../../shared/controllers
  - ../../base/controllers/kyverno/high-availability
patches:
  - path: prometheus.yaml
  - path: registry-access.yaml
    target:
      kind: CiliumNetworkPolicy
      name: flux
