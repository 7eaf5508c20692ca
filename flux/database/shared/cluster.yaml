apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBCluster
metadata:
  name: inferadb-fdb
  namespace: inferadb
spec:
  # A drain can evict a node's log server while the guard holds back its storage server. If the log server is a coordinator, the
  # guard waits until the operator has chosen another. Log servers stay eligible, or no storage server could be replaced.
  coordinatorSelection:
    - { processClass: storage, priority: 10 }
    - { processClass: log, priority: 0 }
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
          # Each node runs one process of each class, so a drained pod waits for its node, and a replacement for the pod that it
          # replaces. Spread constraints would count a lost zone as empty, and let no pod start in the other zones (ADR 0033).
          affinity:
            podAntiAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      foundationdb.org/fdb-cluster-name: inferadb-fdb
                  matchLabelKeys: [foundationdb.org/fdb-process-class]
