# Does not install Flannel and kube-proxy, which Cilium replaces.
cluster:
  network:
    cni:
      name: none
  proxy:
    disabled: true
