# Without this, the dashboard's `/` would get the tokens of API clients while a service has no route, as in a standby. Each match is
# less specific than the service's own: between equal ones, the older route would win.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: api-fallback
  namespace: inferadb
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - path: { type: PathPrefix, value: /access }
        - path: { type: PathPrefix, value: /control }
        - path: { type: PathPrefix, value: /v1 }
        - path: { type: PathPrefix, value: /.well-known/authzen-configuration }
        - path: { type: PathPrefix, value: /.well-known/jwks.json }
        - path: { type: PathPrefix, value: / }
          headers:
            - { type: RegularExpression, name: content-type, value: application/grpc.* }
      filters:
        - type: ExtensionRef
          extensionRef: { group: gateway.envoyproxy.io, kind: HTTPRouteFilter, name: no-route }
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: HTTPRouteFilter
metadata:
  name: no-route
  namespace: inferadb
spec:
  directResponse:
    statusCode: 503
    contentType: text/plain
    body:
      type: Inline
      inline: no route to this API in this region
