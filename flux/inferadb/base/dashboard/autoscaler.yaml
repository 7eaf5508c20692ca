# A fixed number. With `replicas` in the Deployment instead, Flux would undo Flagger's scaling to zero.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: inferadb-dashboard
  namespace: inferadb
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: inferadb-dashboard
  minReplicas: ${DASHBOARD_REPLICAS}
  maxReplicas: ${DASHBOARD_REPLICAS}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
