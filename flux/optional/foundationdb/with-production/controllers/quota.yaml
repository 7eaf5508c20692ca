# Fits the largest rollout, with room for pods that are terminating: flux/infrastructure/README.md#raise-the-quota
apiVersion: v1
kind: ResourceQuota
metadata:
  name: inferadb
  namespace: inferadb
spec:
  hard:
    pods: "140"
    requests.cpu: "58"
    requests.memory: 250Gi
    limits.memory: 470Gi
    persistentvolumeclaims: "42"
