# Not in `controllers`: in an upgrade, the earlier policy `allowed-registries` would refuse its pod, and this layer would never
# bring the new policy.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - k8up
