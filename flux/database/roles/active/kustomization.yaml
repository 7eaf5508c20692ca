# The overlays describe an active region, so this role changes nothing.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: []
