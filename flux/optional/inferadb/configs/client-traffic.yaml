# The gateway's policy `public` with a deadline, and with Envoy's strict defaults for paths and headers.
# Envoy Gateway does not merge the two.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: ClientTrafficPolicy
metadata:
  name: inferadb
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: Gateway, name: public, sectionName: https }
    - { group: gateway.networking.k8s.io, kind: Gateway, name: public, sectionName: health-check }
  proxyProtocol:
    optional: true
  tls:
    minVersion: "1.2"
    alpnProtocols: [h2, http/1.1]
  connection:
    connectionLimit:
      maxConnectionDuration: 1m
      # Ends slow uploads: a route's `requestTimeout` only starts after the last byte. Only the routes of streams set their own
      # duration, because Envoy then ignores their `requestTimeout` (`FilterUtility::finalTimeout`).
      maxStreamDuration: 15s
  timeout:
    http:
      requestHeadersReceivedTimeout: 10s
      idleTimeout: 300s
