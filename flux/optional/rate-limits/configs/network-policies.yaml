apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-rate-limits
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: envoy-ratelimit
      ports:
        - port: 8081
          protocol: TCP
