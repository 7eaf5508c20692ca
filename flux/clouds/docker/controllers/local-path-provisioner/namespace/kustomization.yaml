# Privileged, because the helper pods that create and delete directories mount a host path.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: local-path-provisioner
resources:
  - ../../../../../namespaces/privileged
components:
  - ../../../../../namespaces/allow-api-server
