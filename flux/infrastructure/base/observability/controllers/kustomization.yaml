# Turns on the metrics of the control plane, of canaries and of preemptions.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: control-plane.yaml
  - path: object-state.yaml
