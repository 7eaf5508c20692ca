apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: kubelet-serving-cert-approver
  namespace: kubelet-serving-cert-approver
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: kubelet-serving-cert-approver
  podMetricsEndpoints:
    - port: metrics
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-metrics
  namespace: kubelet-serving-cert-approver
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: kubelet-serving-cert-approver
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
        - port: 9090
          protocol: TCP
