# Fits the largest rollout, with room for pods that are terminating: flux/infrastructure/README.md#raise-the-quota
apiVersion: v1
kind: ResourceQuota
metadata:
  name: inferadb
  namespace: inferadb
spec:
  hard:
    pods: "55"
    requests.cpu: "16"
    requests.memory: 80Gi
    limits.memory: 146Gi
    persistentvolumeclaims: "15"
