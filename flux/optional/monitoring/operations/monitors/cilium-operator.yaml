# It uses the host network, so it needs no ingress rule. The agents serve no metrics.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: cilium-operator
  namespace: kube-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: cilium-operator
  podMetricsEndpoints:
    - port: prometheus
