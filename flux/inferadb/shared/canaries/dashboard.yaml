apiVersion: flagger.app/v1beta1
kind: Canary
metadata:
  name: inferadb-dashboard
  namespace: inferadb
  labels:
    app.kubernetes.io/component: dashboard
spec:
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: inferadb-dashboard
  autoscalerRef:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    name: inferadb-dashboard
  service:
    port: 3000
    match:
      - uri: { prefix: / }
  analysis:
    # Blue/green, because a page loads scripts that exist only in the version that served it. `sessionAffinity` would lose
    # requests (docs/architecture-decisions/apps.md).
    iterations: 4
    metrics:
      - name: success-percentage
        templateRef:
          name: success-percentage
        interval: 2m
        thresholdRange:
          min: 99
      - name: restarts
        templateRef:
          name: restarts
        interval: 2m
        thresholdRange:
          max: 0
