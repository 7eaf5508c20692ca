apiVersion: flagger.app/v1beta1
kind: Canary
metadata:
  name: inferadb-engine
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
spec:
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: inferadb-engine
  autoscalerRef:
    apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    name: inferadb-engine
  service:
    port: 8080
    portDiscovery: true
    match:
      - uri: { prefix: /access/v1 }
      - uri: { exact: /.well-known/authzen-configuration }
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
      - name: engine-latency
        templateRef:
          name: engine-latency
        interval: 2m
        thresholdRange:
          max: 200 # milliseconds
