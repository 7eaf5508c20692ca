# The Kustomization `secrets` decrypts the SOPS files into this namespace, before `configs` needs them.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../../common/local-secrets/controllers
resources:
  - writer.yaml
