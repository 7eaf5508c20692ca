# `shared` counts the requests of all routes and paths together.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: inferadb-engine
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: inferadb-engine }
  timeout:
    http:
      requestTimeout: 2s # shorter than clients wait, so that they get a 504 and can retry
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
