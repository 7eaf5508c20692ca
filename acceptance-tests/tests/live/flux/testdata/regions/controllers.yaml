apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # tailnet_test.go plays it.
  - target: { kind: HelmRelease, name: tailscale-operator }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
