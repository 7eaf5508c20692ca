# The manifests of hello. They are yours, and Flux applies each change at the merge.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: hello
resources:
  - deployment.yaml
  - network-policy.yaml
  - route.yaml
