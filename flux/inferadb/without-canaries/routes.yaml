# In staging and production, Flagger creates these routes.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: inferadb-engine
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - path: { type: PathPrefix, value: /access/v1 }
        - path: { type: Exact, value: /.well-known/authzen-configuration }
      backendRefs:
        - name: inferadb-engine
          port: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: inferadb-control
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - path: { type: PathPrefix, value: /control/v1 }
        - path: { type: Exact, value: /.well-known/jwks.json }
      backendRefs:
        - name: inferadb-control
          port: 9090
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: inferadb-dashboard
  namespace: inferadb
  labels:
    app.kubernetes.io/component: dashboard
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - path: { type: PathPrefix, value: / }
      backendRefs:
        - name: inferadb-dashboard
          port: 3000
