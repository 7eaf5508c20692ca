# Envoy ends each response after 15 seconds by default. Without that, it still ends a request that is idle for five minutes. A
# route's own `timeouts` or BackendTrafficPolicy takes precedence.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: public
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: Gateway, name: public }
  timeout:
    http:
      requestTimeout: 0s
