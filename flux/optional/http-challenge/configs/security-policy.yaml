# Replaces the Gateway's policy `allowed-clients`: Let's Encrypt connects from changing addresses. It only selects routes in this
# namespace, to which no app can write.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: http-challenge
  namespace: envoy-gateway-system
spec:
  targetSelectors:
    - group: gateway.networking.k8s.io
      kind: HTTPRoute
      matchLabels:
        acme.cert-manager.io/http01-solver: "true"
  authorization:
    defaultAction: Allow
