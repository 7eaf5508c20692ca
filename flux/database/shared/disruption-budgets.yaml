# One node at a time. `maxUnavailable` and percentages need an owner with a scale subresource, which FoundationDBCluster is not.
# Flux only sets the numbers at the creation, and holder.yaml from then on.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: fdb-storage
  namespace: inferadb
  labels:
    inferadb.com/sized-by: fdb-holder
spec:
  minAvailable: ${FDB_NODES} # of the storage servers and drain-guard.yaml
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      foundationdb.org/fdb-process-class: storage
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: fdb-log
  namespace: inferadb
  labels:
    inferadb.com/sized-by: fdb-holder
spec:
  minAvailable: ${FDB_NODES} # of the log processes and their guard
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      foundationdb.org/fdb-process-class: log
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: fdb-stateless
  namespace: inferadb
  labels:
    inferadb.com/sized-by: fdb-holder
spec:
  minAvailable: ${FDB_NODES_AVAILABLE}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
      foundationdb.org/fdb-process-class: stateless
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: region-gate
  namespace: inferadb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: region-gate
