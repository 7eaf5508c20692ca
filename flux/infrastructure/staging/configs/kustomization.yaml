apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/configs
  - ../../base/configs/trivy-operator
  - issuer.yaml
  - ../../shared/configs
  - ../../shared/foundationdb-ca
components:
  - ../../base/observability/configs
  - ../../base/configs/kyverno/deny
