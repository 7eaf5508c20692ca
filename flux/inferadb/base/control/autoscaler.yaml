apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: inferadb-control
  namespace: inferadb
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: inferadb-control
  minReplicas: ${CONTROL_REPLICAS_MIN}
  maxReplicas: ${CONTROL_REPLICAS_MAX}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
