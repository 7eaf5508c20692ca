apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: fast-ssd
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
provisioner: ebs.csi.aws.com
parameters:
  type: gp3
  encrypted: "true"
volumeBindingMode: WaitForFirstConsumer # a volume can only be attached in its own zone
allowVolumeExpansion: true
reclaimPolicy: Retain # deleting a claim must not delete a database
---
# For data that only one pod needs, such as that of the restore test.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: scratch
provisioner: ebs.csi.aws.com
parameters:
  type: gp3
  encrypted: "true"
volumeBindingMode: WaitForFirstConsumer # a volume can only be attached in its own zone
reclaimPolicy: Delete
