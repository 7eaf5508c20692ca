apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: ebs-csi-driver
  namespace: ebs-csi-driver
spec:
  selector:
    matchLabels:
      app: ebs-csi-controller
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-metrics
  namespace: ebs-csi-driver
spec:
  podSelector:
    matchLabels:
      app: ebs-csi-controller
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
        - port: 3301
          protocol: TCP
