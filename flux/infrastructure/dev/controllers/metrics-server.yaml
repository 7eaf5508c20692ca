# In dev, kubelets sign their own serving certificates (terraform/talos/README.md).
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: metrics-server
  namespace: metrics-server
spec:
  values:
    args:
      - --kubelet-insecure-tls
