# Flagger only writes HTTPRoutes, so gRPC always goes to the promoted version.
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
        - name: inferadb-engine
          port: 8081
