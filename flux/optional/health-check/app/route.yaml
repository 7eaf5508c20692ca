# Probes, `flux inferadb smoke` and the health checks of DNS ask this path. It is not on the names of other apps, whose
# cookies the app would get.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: health-${APP}
  namespace: envoy-gateway-system
spec:
  parentRefs: ${APP_LISTENERS} # a list in JSON
  rules:
    - matches:
        - method: GET
          path:
            type: Exact
            value: /healthz/${APP}
      filters:
        - type: URLRewrite
          urlRewrite:
            hostname: ${APP_HOST} # many frameworks refuse other names
            path:
              type: ReplaceFullPath
              replaceFullPath: ${APP_HEALTH}
        - type: ResponseHeaderModifier # tells the gates of a database who serves the name: docs/operate/fencing.md
          responseHeaderModifier:
            set:
              - name: inferadb-region
                value: ${QUOTE:="}${REGION}${QUOTE:="}
      backendRefs:
        - name: ${APP_SERVICE}
          namespace: ${APP}
          port: ${APP_PORT}
      timeouts:
        request: 2s # Route 53 does not wait longer
---
apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata:
  name: health-check
  namespace: ${APP}
spec:
  from:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: envoy-gateway-system }
  to:
    - group: ""
      kind: Service
      name: ${APP_SERVICE}
---
# Replaces the Gateway's policy `allowed-clients`: health checks connect from changing addresses.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: health-${APP}
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - group: gateway.networking.k8s.io
      kind: HTTPRoute
      name: health-${APP}
  authorization:
    defaultAction: Allow
---
# Everybody can ask, and the health path can be the app's home page. So they only get its status.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: health-${APP}
  namespace: envoy-gateway-system
spec:
  targetRefs:
    - group: gateway.networking.k8s.io
      kind: HTTPRoute
      name: health-${APP}
  requestBuffer:
    limit: 1Ki # it also turns off WebSockets, through which everybody could talk to the app
  responseOverride:
    - source: Backend
      match:
        statusCodes:
          - type: Range
            range: { start: 200, end: 599 }
      response:
        contentType: text/plain
        body: { type: Inline, inline: The status is that of the app. }
