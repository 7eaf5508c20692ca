# The app decides which of its pods accept these connections.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: app-${APP}
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: ${APP}
