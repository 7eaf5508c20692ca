apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-inferadb
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
  policyTypes: [Ingress, Egress]
  ingress:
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
