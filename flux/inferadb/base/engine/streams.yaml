# Streams that end: lists, and gRPC, whose checks and writes are streams too. Each route has its own pool of connections.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: inferadb-engine-lists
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
        - path: { type: Exact, value: /access/v1/expand }
        - path: { type: Exact, value: /access/v1/relationships/list }
        - path: { type: Exact, value: /access/v1/resources/list }
        - path: { type: Exact, value: /access/v1/subjects/list }
        - path: { type: PathPrefix, value: /access/v1/search }
      backendRefs:
        - name: inferadb-engine-promoted
          port: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: inferadb-engine-grpc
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
      backendRefs:
        - name: inferadb-engine-promoted
          port: 8081
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: inferadb-engine-streams
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: inferadb-engine-lists }
    - { group: gateway.networking.k8s.io, kind: GRPCRoute, name: inferadb-engine-grpc }
  timeout:
    http:
      requestTimeout: 30s
      maxStreamDuration: 30s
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
          limit: { requests: 3000, unit: Minute }
          shared: true
        # Each vault
        - clientSelectors:
            - headers:
                - { name: x-vault-id, type: Distinct }
          limit: { requests: 1000, unit: Second }
          shared: true
        # All clients
        - limit: { requests: 10000, unit: Second }
          shared: true
