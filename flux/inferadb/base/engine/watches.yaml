# Watches never end by themselves, so they must not share a pool with other requests. SLOs only count routes named `inferadb-*`.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: engine-watches
  namespace: inferadb
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - path: { type: Exact, value: /access/v1/watch }
      backendRefs:
        - name: inferadb-engine-promoted
          port: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: engine-watches-grpc
  namespace: inferadb
spec:
  parentRefs:
    - name: public
      namespace: envoy-gateway-system
      sectionName: https
  hostnames:
    - ${DNS_RECORD}.${DNS_ZONE}
  rules:
    - matches:
        - method:
            service: inferadb.authorization.v1.AuthorizationService
            method: Watch
      backendRefs:
        - name: inferadb-engine-promoted
          port: 8081
---
# Envoy cannot limit the open streams of one client. Their rate and their duration together do, to less than the pool.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: inferadb-engine-watches
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: engine-watches }
    - { group: gateway.networking.k8s.io, kind: GRPCRoute, name: engine-watches-grpc }
  timeout:
    http:
      requestTimeout: 1h
      maxStreamDuration: 1h
  circuitBreaker:
    maxParallelRequests: 4096
    maxPendingRequests: 4096
    maxConnections: 8192 # higher, so that a request above the limit is refused instead of queued
    maxRequestsPerConnection: 1000 # the engine answers 429 after 2,000 requests on one connection
  rateLimit:
    global:
      rules:
        # Each client address, in bursts
        - clientSelectors:
            - sourceCIDR: { type: Distinct, value: 0.0.0.0/0 }
          limit: { requests: 100, unit: Second }
          shared: true
        # Each client address, on average
        - clientSelectors:
            - sourceCIDR: { type: Distinct, value: 0.0.0.0/0 }
          limit: { requests: 1500, unit: Hour }
          shared: true
