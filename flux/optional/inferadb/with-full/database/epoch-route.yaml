# Gates exchange signed epochs with the region that answers InferaDB's name: docs/operate/fencing.md
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: fdb-epoch
  namespace: inferadb
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  rules:
    - matches:
        - method: GET
          path:
            type: Exact
            value: /epoch
      backendRefs:
        - name: fdb-epoch
          port: 8081
      timeouts:
        request: 3s
---
# Replaces the Gateway's policy `allowed-clients`: the gates of other regions connect from changing addresses.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: fdb-epoch
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: fdb-epoch }
  authorization:
    defaultAction: Allow
---
# For each address, because one client could use up a common limit and keep the gates apart.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: fdb-epoch
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: fdb-epoch }
  rateLimit:
    global:
      rules:
        - clientSelectors:
            - sourceCIDR: { type: Distinct, value: 0.0.0.0/0 }
          limit: { requests: 60, unit: Minute }
