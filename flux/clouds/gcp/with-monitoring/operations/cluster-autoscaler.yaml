apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: cluster-autoscaler
  namespace: kube-system
spec:
  selector:
    matchLabels:
      app.kubernetes.io/instance: cluster-autoscaler
  podMetricsEndpoints:
    - portNumber: 8085
---
# The autoscaler uses the host network.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-autoscaler-metrics
  namespace: monitoring
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: prometheus
  egress:
    - toEntities: [kube-apiserver, remote-node, host]
      toPorts:
        - ports:
            - { port: "8085", protocol: TCP }
