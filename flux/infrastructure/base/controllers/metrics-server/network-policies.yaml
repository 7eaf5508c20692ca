# The API server forwards requests for metrics.k8s.io.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-aggregated-api
  namespace: metrics-server
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: metrics-server
  ingress:
    - fromEntities: [kube-apiserver, remote-node, host]
      toPorts:
        - ports:
            - { port: "10250", protocol: TCP }
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-kubelets
  namespace: metrics-server
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: metrics-server
  egress:
    - toEntities: [kube-apiserver, remote-node, host]
      toPorts:
        - ports:
            - { port: "10250", protocol: TCP }
