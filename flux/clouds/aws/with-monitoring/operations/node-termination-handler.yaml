apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: node-termination-handler
  namespace: node-termination-handler
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: aws-node-termination-handler
  podMetricsEndpoints:
    - port: http-metrics
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-metrics
  namespace: node-termination-handler
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: aws-node-termination-handler
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 9092
          protocol: TCP
