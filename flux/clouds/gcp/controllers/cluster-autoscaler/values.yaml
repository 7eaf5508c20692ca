apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cluster-autoscaler
  namespace: cluster-autoscaler
spec:
  values:
    cloudProvider: gce
    extraArgs:
      regional: true # or it only finds the groups in its own zone
    hostNetwork: true # it uses the service account of the control-plane nodes, from the metadata service
    updateStrategy:
      type: Recreate # two pods cannot share the node's port
