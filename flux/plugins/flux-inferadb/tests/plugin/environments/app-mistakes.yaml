---
apiVersion: v1
kind: Service
metadata: { name: public }
spec: { type: LoadBalancer, selector: { app.kubernetes.io/part-of: shop }, ports: [{ port: 80, targetPort: web }] }
---
apiVersion: v1
kind: Service
metadata: { name: external }
spec: { externalIPs: [192.0.2.1], selector: { app.kubernetes.io/part-of: shop }, ports: [{ port: 80 }] }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: other }
spec:
  parentRefs: [{ name: public, namespace: envoy-gateway-system, port: 80 }]
  rules:
    - backendRefs: [{ name: public, port: 80 }, { name: external, port: 80 }, { name: web, namespace: monitoring, port: 80 }]
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata: { name: blocks-one-address }
spec:
  targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: other }]
  mergeType: StrategicMerge
  authorization: { defaultAction: Allow, rules: [{ action: Deny, principal: { clientCIDRs: [192.0.2.1/32] } }] }
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: on-purpose
  annotations: { inferadb.com/bypass-allow-list: "true" }
spec:
  targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop }]
  authorization: { defaultAction: Allow }
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata: { name: retries }
spec:
  targetRefs: [{ group: gateway.networking.k8s.io, kind: HTTPRoute, name: other }]
  retry: { numRetries: 2 }
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: { name: of-the-platform }
spec:
  secretStoreRef: { kind: ClusterSecretStore, name: qa }
  data: [{ secretKey: token, remoteRef: { key: dns, property: token } }]
