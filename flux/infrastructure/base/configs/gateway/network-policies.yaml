# Connections to a node port have the identity `world`, even if another node forwards them with its own source address: Cilium
# sends the identity in the tunnel's header. Envoy listens on the listener's port plus 10000.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-clients
  namespace: envoy-gateway-system
spec:
  endpointSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
  ingress:
    - fromEntities: [world]
      toPorts:
        - ports:
            - { port: "10080", protocol: TCP }
            - { port: "10443", protocol: TCP }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: envoy-public
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 19001
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              app.kubernetes.io/name: probe
      ports:
        - port: 10443
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              control-plane: envoy-gateway
      ports:
        - port: 18000
          protocol: TCP
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: envoy-ratelimit
      ports:
        - port: 8081
          protocol: TCP
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              app.kubernetes.io/component: engine
      ports:
        - port: 8080
          protocol: TCP
        - port: 8081
          protocol: TCP
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              app.kubernetes.io/component: control
      ports:
        - port: 9090
          protocol: TCP
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              app.kubernetes.io/component: dashboard
      ports:
        - port: 3000
          protocol: TCP
