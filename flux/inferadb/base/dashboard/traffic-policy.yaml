# `shared` counts the requests of all routes and paths together.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: inferadb-dashboard
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: inferadb-dashboard }
  timeout:
    http:
      requestTimeout: 10s
  circuitBreaker:
    maxParallelRequests: 4096
    maxPendingRequests: 4096
    maxConnections: 8192 # higher, so that a request above the limit is refused instead of queued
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
