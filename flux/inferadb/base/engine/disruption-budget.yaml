# `maxUnavailable` rounds up, so nodes can be drained with one replica too. `minAvailable` would block that.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: inferadb-engine
  namespace: inferadb
spec:
  maxUnavailable: 20%
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: engine
