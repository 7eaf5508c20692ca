apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: inferadb-engine
  namespace: inferadb
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: inferadb-engine
  minReplicas: ${ENGINE_REPLICAS_MIN}
  maxReplicas: ${ENGINE_REPLICAS_MAX}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
