apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The default has the digest of the published image.
  - target: { kind: EnvoyProxy }
    patch: |
      - { op: add, path: /spec/provider/kubernetes/envoyDeployment/container/image, value: "docker.io/envoyproxy/envoy:local" }
  # Only TestVolumes has its chart.
  - target: { kind: HelmRelease|OCIRepository, name: k8up }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
