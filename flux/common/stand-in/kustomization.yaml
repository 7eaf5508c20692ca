# Where the stand-in for InferaDB keeps its data: acceptance-tests/simulators/stand-in/README.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - deployment.yaml
  - network-policies.yaml
