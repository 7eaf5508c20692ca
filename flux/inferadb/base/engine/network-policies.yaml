apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: inferadb-engine
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: engine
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
      ports:
        - port: 8080
          protocol: TCP
        - port: 8081
          protocol: TCP
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: control
      ports:
        - port: 8080 # creates and deletes vaults
          protocol: TCP
        - port: 8082 # reads the engine's public key
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 8082
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/component: control
      ports:
        - port: 9092
          protocol: TCP
