# Gates exchange signed epochs with the region that answers the public name: docs/operate/fencing.md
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
---
apiVersion: v1
kind: Service
metadata:
  name: fdb-epoch
  namespace: inferadb
spec:
  selector:
    app.kubernetes.io/name: fdb-status
  ports:
    - name: http
      port: 8081
      targetPort: epoch
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-epoch
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: region-gate
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: envoy-gateway-system
          podSelector:
            matchLabels:
              gateway.envoyproxy.io/owning-gateway-name: public
      ports:
        - port: 8081
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-region-gate-epoch
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: fdb-status
      ports:
        - port: 8081
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-epoch
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              app.kubernetes.io/name: fdb-status
      ports:
        - port: 8081
          protocol: TCP
