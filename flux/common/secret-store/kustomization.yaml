# A secret store that is a namespace of the cluster itself. It needs `reader`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - store.yaml
