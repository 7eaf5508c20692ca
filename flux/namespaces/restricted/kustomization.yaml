# A namespace with the Pod Security level `restricted` that denies all traffic except DNS. Set `namespace` where you include it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - network-policies.yaml
