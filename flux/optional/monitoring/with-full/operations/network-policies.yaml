# etcd, Hubble, the controller manager and the scheduler.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-node-targets
  namespace: monitoring
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: prometheus
  egress:
    - toEntities: [kube-apiserver, remote-node, host]
      toPorts:
        - ports:
            - { port: "2381", protocol: TCP }
            - { port: "9965", protocol: TCP }
            - { port: "10257", protocol: TCP }
            - { port: "10259", protocol: TCP }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-queries
  namespace: monitoring
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: prometheus
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - { key: app.kubernetes.io/name, operator: In, values: [opencost, prometheus-adapter] }
      ports:
        - { port: 9090, protocol: TCP }
