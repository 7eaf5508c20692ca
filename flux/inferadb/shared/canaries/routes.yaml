# The probe reaches the new version on these routes, before any client does. SLOs only count routes named `inferadb-*`.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: engine-canary
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
    inferadb.com/clients: probe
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
          headers:
            - { name: inferadb-canary, value: engine }
      backendRefs:
        - name: inferadb-engine-canary
          port: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: control-canary
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
    inferadb.com/clients: probe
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
          headers:
            - { name: inferadb-canary, value: control }
      backendRefs:
        - name: inferadb-control-canary
          port: 9090
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: dashboard-canary
  namespace: inferadb
  labels:
    app.kubernetes.io/component: dashboard
    inferadb.com/clients: probe
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - path: { type: Exact, value: /login }
          headers:
            - { name: inferadb-canary, value: dashboard }
      backendRefs:
        - name: inferadb-dashboard-canary
          port: 3000
---
# Replaces the Gateway's policy `allowed-clients`. Clients must not choose a version that has not passed its checks.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: canaries
  namespace: inferadb
spec:
  targetSelectors:
    - group: gateway.networking.k8s.io
      kind: HTTPRoute
      matchLabels:
        inferadb.com/clients: probe
  authorization:
    defaultAction: Deny
    rules:
      - name: probe
        action: Allow
        principal:
          clientCIDRs:
            - ${POD_CIDR}
          headers:
            - { name: user-agent, values: [inferadb-probe] }
