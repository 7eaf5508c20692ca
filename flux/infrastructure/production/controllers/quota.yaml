# Fits the largest rollout, with room for pods that are terminating: ../../README.md#raise-the-quota
apiVersion: v1
kind: ResourceQuota
metadata:
  name: inferadb
  namespace: inferadb
spec:
  hard:
    pods: "140"
    requests.cpu: "90"
    requests.memory: 480Gi
    limits.memory: 660Gi
    persistentvolumeclaims: "42"
    requests.storage: 2700Gi
