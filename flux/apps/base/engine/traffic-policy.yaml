# `shared` counts the requests of all routes and paths together.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: BackendTrafficPolicy
metadata:
  name: inferadb-engine
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: inferadb-engine }
    - { group: gateway.networking.k8s.io, kind: GRPCRoute, name: inferadb-engine-grpc }
  timeout:
    http:
      requestTimeout: 0s # no limit, because watches are endless streams. Idle streams still time out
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
