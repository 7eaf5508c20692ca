apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: volume-backups
resources:
  - ../../../../../namespaces/restricted
components:
  - ../../../../../namespaces/allow-api-server
