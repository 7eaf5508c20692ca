apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: inferadb-dashboard
  namespace: inferadb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: dashboard
