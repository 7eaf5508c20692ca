apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBCluster
metadata:
  name: inferadb-fdb
  namespace: inferadb
  labels:
    inferadb.com/sized-by: fdb-holder
spec:
  processCounts: # one of each class on every node. Flux only sets them at the creation, and holder.yaml from then on
    storage: ${FDB_NODES}
    log: ${FDB_NODES}
    stateless: ${FDB_NODES}
  # A drain evicts the storage server last, so it should be the coordinator. The log process stays a candidate: the operator removes no
  # coordinator, so on the fewest nodes it could otherwise never replace a storage server (docs/architecture-decisions/database.md).
  coordinatorSelection:
    - { processClass: storage, priority: 2 }
    - { processClass: log, priority: 1 }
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
          # Each node runs one process of each class, so a drained pod waits for its node, and a replacement for the pod that it
          # replaces. Spread constraints would count a lost zone as empty, and let no pod start in the other zones
          # (docs/architecture-decisions/database.md).
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      foundationdb.org/fdb-cluster-name: inferadb-fdb
                  matchLabelKeys: [foundationdb.org/fdb-process-class]
