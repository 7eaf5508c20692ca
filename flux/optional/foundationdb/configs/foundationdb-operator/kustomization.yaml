# FoundationDB's operator, and the issuer of all its certificates. Each environment provides the issuer's Secret:
# flux/database/README.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - certificates.yaml
  - helmrelease.yaml
  - network-policies.yaml
  - pod-monitor.yaml
