apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBCluster
metadata:
  name: inferadb-fdb
  namespace: inferadb
spec:
  processCounts: # one of each class on every node
    storage: ${FDB_NODES}
    log: ${FDB_NODES}
    stateless: ${FDB_NODES}
  processes:
    general:
      volumeClaimTemplate:
        spec:
          storageClassName: fast-ssd # keeps the volume when the claim is deleted
      podTemplate:
        spec:
          nodeSelector:
            inferadb.com/pool: database
          tolerations:
            - { key: dedicated, value: database, effect: NoSchedule }
          # Cordoned nodes count too, so a drained pod waits for its node. Every node must keep a process that can be a
          # coordinator.
          topologySpreadConstraints:
            - topologyKey: topology.kubernetes.io/zone
              maxSkew: 1
              whenUnsatisfiable: DoNotSchedule
              labelSelector:
                matchLabels:
                  foundationdb.org/fdb-cluster-name: inferadb-fdb
              matchLabelKeys: [foundationdb.org/fdb-process-class]
            - topologyKey: kubernetes.io/hostname
              maxSkew: 1
              minDomains: ${FDB_NODES} # the pods of a deleted node wait for its replacement
              whenUnsatisfiable: DoNotSchedule
              labelSelector:
                matchLabels:
                  foundationdb.org/fdb-cluster-name: inferadb-fdb
              matchLabelKeys: [foundationdb.org/fdb-process-class]
