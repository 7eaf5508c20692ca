# The route of a challenge names its host. Envoy then ignores the redirect for all hosts, and would answer other paths with 404.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: redirect-${LISTENER}
  namespace: envoy-gateway-system
spec:
  parentRefs:
    - name: public
      sectionName: http
  hostnames: ${DNS_NAMES} # a list in JSON
  rules:
    - filters:
        - type: RequestRedirect
          requestRedirect:
            scheme: https
            statusCode: 301
