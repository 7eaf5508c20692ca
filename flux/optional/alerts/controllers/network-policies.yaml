# Prometheus sends alerts and scrapes metrics (9093, and 8080 of the config reloader). The replicas gossip on 9094.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-alertmanager
  namespace: monitoring
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: alertmanager
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 9093
          protocol: TCP
        - port: 8080
          protocol: TCP
    - from: &replicas
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: alertmanager
      ports: &gossip
        - port: 9094
          protocol: TCP
        - port: 9094
          protocol: UDP
  egress:
    - to: *replicas
      ports: *gossip
---
# All receivers but email.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-receivers
  namespace: monitoring
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: alertmanager
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
