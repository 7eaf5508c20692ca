# Fits the largest rollout, with room for pods that are terminating: flux/infrastructure/README.md#raise-the-quota
apiVersion: v1
kind: ResourceQuota
metadata:
  name: inferadb
  namespace: inferadb
spec:
  hard:
    pods: "25"
    requests.cpu: "4"
    requests.memory: 8Gi
    limits.memory: 24Gi
    persistentvolumeclaims: "6"
