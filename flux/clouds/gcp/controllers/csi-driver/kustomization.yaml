# Creates Persistent Disks for PersistentVolumeClaims, and attaches them to nodes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../common/csi-driver
  - rbac.yaml
  - storage-class.yaml
patches:
  - path: controller.yaml
  - path: node.yaml
