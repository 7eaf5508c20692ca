apiVersion: flagger.app/v1beta1
kind: Canary
metadata:
  name: inferadb-control
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: inferadb-control
  autoscalerRef:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    name: inferadb-control
  service:
    port: 9090
    portDiscovery: true
    match:
      - uri: { prefix: /control/v1 }
      - uri: { exact: /.well-known/jwks.json }
  analysis:
    stepWeight: 10
    maxWeight: 50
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
