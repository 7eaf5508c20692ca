# The dashboard's pages call /v1, which control serves as /control/v1. These requests always go to the promoted version.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: inferadb-control-for-dashboard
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
        - path: { type: PathPrefix, value: /v1/ } # the same paths as /v1 in ../fallback.yaml, but the longer prefix wins
      filters:
        - type: URLRewrite
          urlRewrite:
            path:
              type: ReplacePrefixMatch
              replacePrefixMatch: /control/v1
      backendRefs:
        - name: inferadb-control-promoted
          port: 9090
