apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: inferadb-control
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: control
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: envoy-gateway-system
          podSelector:
            matchLabels:
              gateway.envoyproxy.io/owning-gateway-name: public
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 9090
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: engine
      ports:
        - port: 9092
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: engine
      ports:
        - port: 8080
          protocol: TCP
        - port: 8082
          protocol: TCP
