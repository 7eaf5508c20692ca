# Creates volumes for PersistentVolumeClaims, and attaches them to droplets.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../common/csi-driver
  - storage-class.yaml
patches:
  - path: controller.yaml
  - path: node.yaml
