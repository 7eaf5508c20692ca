# Gates exchange signed epochs with the region that answers the app's name: docs/operate/fencing.md
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: epoch-${APP}
  namespace: envoy-gateway-system
spec:
  parentRefs: ${APP_HOST_LISTENERS} # a list in JSON
  rules:
    - matches:
        - method: GET
          path:
            type: Exact
            value: /healthz/epoch
      filters:
        - type: URLRewrite
          urlRewrite:
            path:
              type: ReplaceFullPath
              replaceFullPath: /epoch
      backendRefs:
        - name: fdb-epoch
          namespace: inferadb
          port: 8081
      timeouts:
        request: 3s
---
# Replaces the Gateway's policy `allowed-clients`: the gates of other regions connect from changing addresses.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: epoch-${APP}
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: "epoch-${APP}" }
  authorization:
    defaultAction: Allow
---
# For each address, because one client could use up a common limit and keep the gates apart.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: epoch-${APP}
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: "epoch-${APP}" }
  rateLimit:
    global:
      rules:
        - clientSelectors:
            - sourceCIDR: { type: Distinct, value: 0.0.0.0/0 }
          limit: { requests: 60, unit: Minute }
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata:
  name: epoch-${APP}
  namespace: inferadb
spec:
  from:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: envoy-gateway-system }
  to:
    - { group: "", kind: Service, name: fdb-epoch }
