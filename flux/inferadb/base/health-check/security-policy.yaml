# Replaces the Gateway's policy `allowed-clients`: Route 53 and the gates of other regions connect from changing addresses.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: health-check
  namespace: inferadb
spec:
  targetRefs:
    - { group: gateway.networking.k8s.io, kind: HTTPRoute, name: health-check }
  authorization:
    defaultAction: Allow
