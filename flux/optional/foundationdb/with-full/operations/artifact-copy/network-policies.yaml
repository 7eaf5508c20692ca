apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-artifact-copy
  namespace: flux-system
specs:
  - endpointSelector: &copy
      matchLabels:
        app.kubernetes.io/name: artifact-copy
    enableDefaultDeny:
      egress: false
    egress:
      - toEndpoints:
          - &source-controller
            matchLabels:
              app: source-controller
        toPorts: &http
          - ports:
              - { port: "9090", protocol: TCP }
  - endpointSelector: *source-controller
    enableDefaultDeny:
      ingress: false # this policy must not block Flux' artifacts if it is the only one
    ingress:
      - fromEndpoints: [*copy]
        toPorts: *http
