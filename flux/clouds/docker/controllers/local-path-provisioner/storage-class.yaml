# Has the name of the class on AWS, so that claims are the same in all environments. It does not enforce their size.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: fast-ssd
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
provisioner: rancher.io/local-path
volumeBindingMode: WaitForFirstConsumer # the directory is on the node of the first pod
reclaimPolicy: Delete
