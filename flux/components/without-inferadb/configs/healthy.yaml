# The gateway answers /healthz itself, so DNS fails over when a region's gateway is unreachable.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: HTTPRouteFilter
metadata:
  name: healthy
  namespace: inferadb
spec:
  directResponse:
    statusCode: 200
