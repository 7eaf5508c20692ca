# Route 53 fails over when /healthz fails. Only a ready engine can answer it, so a standby region is unhealthy. There, the Service
# is missing and the gateway answers 500: Flux must not wait for this route's conditions. Do not attach a rate limit to it.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: health-check
  namespace: inferadb
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
    - name: public
      namespace: envoy-gateway-system
      sectionName: health-check
  rules:
    - matches:
        - path:
            type: Exact
            value: /healthz
      filters:
        - type: URLRewrite
          urlRewrite:
            path:
              type: ReplaceFullPath
              replaceFullPath: /readyz
        - type: ResponseHeaderModifier # tells the gate of each region who serves the public name: flux/database/README.md
          responseHeaderModifier:
            set:
              - name: inferadb-region
                value: ${QUOTE:="}${REGION}${QUOTE:="}
      backendRefs:
        - name: inferadb-engine
          port: 8080
      timeouts:
        request: 2s # Route 53 does not wait longer
