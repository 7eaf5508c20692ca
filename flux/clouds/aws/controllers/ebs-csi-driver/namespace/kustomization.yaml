# Privileged, because the node plugin formats and mounts volumes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ebs-csi-driver
resources:
  - ../../../../../namespaces/privileged
components:
  - ../../../../../namespaces/allow-api-server
