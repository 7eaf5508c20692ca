apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/controllers
  - ../../base/controllers/external-secrets
  - ../../base/controllers/kubelet-serving-cert-approver
components:
  - ../../shared/controllers
patches:
  - path: cert-manager.yaml
  - path: external-secrets.yaml
  - path: metrics-server.yaml
