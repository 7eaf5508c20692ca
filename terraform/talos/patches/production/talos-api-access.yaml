# Lets pods in the namespace `etcd-snapshots` take snapshots of etcd (flux/common/etcd-snapshots).
machine:
  features:
    kubernetesTalosAPIAccess:
      enabled: true
      allowedRoles:
        - os:etcd:backup
      allowedKubernetesNamespaces:
        - etcd-snapshots
