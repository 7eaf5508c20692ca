# Talos creates the Secret `talos-api` with credentials that can only take snapshots. The machine config of the control plane
# allows it (terraform/talos/patches/production/talos-api-access.yaml).
apiVersion: talos.dev/v1alpha1
kind: ServiceAccount
metadata:
  name: talos-api
  namespace: etcd-snapshots
spec:
  roles:
    - os:etcd:backup
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd-snapshots
  namespace: etcd-snapshots
