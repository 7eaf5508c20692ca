# On the Gateway, so that it covers every route, also new ones and those that Flagger writes. Only a route with its own
# SecurityPolicy is exempt.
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
      # Network policies admit no other pod. Without the PROXY protocol, a client that another node forwards has such an address
      # too, and the header keeps that mistake from admitting everybody.
      - name: probe
        action: Allow
        principal:
          clientCIDRs:
            - ${POD_CIDR}
          headers:
            - { name: user-agent, values: [inferadb-probe] }
