# On the Gateway, so that it covers every route, also new ones and those that Flagger writes. Only a route with its own
# SecurityPolicy, and without `mergeType`, is exempt.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: allowed-clients
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - group: gateway.networking.k8s.io
      kind: Gateway
      name: public
  authorization:
    defaultAction: Deny
    rules:
      - name: allowed-client-cidrs
        action: Allow
        principal:
          clientCIDRs: ${ALLOWED_CLIENT_CIDRS} # a list in JSON
