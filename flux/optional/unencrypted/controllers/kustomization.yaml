# For a Docker host without WireGuard. The nodes boot with terraform/talos/patches/dev/cilium-unencrypted.yaml.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: cilium }
    patch: |
      - op: replace
        path: /spec/values/encryption/enabled
        value: false
