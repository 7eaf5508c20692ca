# Keep all rules in this one object. Flux applies objects one by one, and a policy with only some of the rules would cut it off
# before it applies the next one (docs/architecture-decisions/platform.md).
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: flux
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # the namespace stays too
specs:
  - description: Deny by default, and allow DNS and the API server
    endpointSelector: {}
    ingress:
      - {} # allows nothing
    egress:
      - toEndpoints:
          - matchLabels:
              io.kubernetes.pod.namespace: kube-system
              k8s-app: kube-dns
        toPorts:
          - ports:
              - { port: "53", protocol: UDP }
              - { port: "53", protocol: TCP }
      - toEntities: [kube-apiserver]
        toPorts:
          - ports:
              - { port: "6443", protocol: TCP }

  - description: Git, registries, chart repositories, Slack and PagerDuty
    endpointSelector:
      matchExpressions:
        - key: app
          operator: In
          values: [source-controller, notification-controller]
    egress:
      - toEntities: [world]
        toPorts:
          - ports:
              - { port: "443", protocol: TCP }

  - description: Git over SSH
    endpointSelector:
      matchLabels:
        app: source-controller
    egress:
      - toEntities: [world]
        toPorts:
          - ports:
              - { port: "22", protocol: TCP }

  - description: Download artifacts
    endpointSelector: &artifact-readers
      matchExpressions:
        - { key: app, operator: In, values: [kustomize-controller, helm-controller] }
    egress:
      - toEndpoints:
          - &source-controller
            matchLabels:
              app: source-controller
        toPorts: &http
          - ports:
              - { port: "9090", protocol: TCP }
  - description: Serve artifacts
    endpointSelector: *source-controller
    ingress:
      - fromEndpoints: [*artifact-readers]
        toPorts: *http

  - description: Send events
    endpointSelector: {}
    egress:
      - toEndpoints:
          - &notification-controller
            matchLabels:
              app: notification-controller
        toPorts: *http
  - description: Receive events
    endpointSelector: *notification-controller
    ingress:
      - fromEndpoints:
          - matchLabels:
              io.kubernetes.pod.namespace: flux-system
        toPorts: *http
