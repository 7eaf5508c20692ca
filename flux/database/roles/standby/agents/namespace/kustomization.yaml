# Privileged, because the agents' Tailscale container creates a tunnel device. The namespace `inferadb` stays restricted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: fdb-dr
resources:
  - ../../../../../namespaces/privileged
