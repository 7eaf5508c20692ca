apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: cloudnative-pg
  namespace: cnpg-system
specs:
  - description: The operator serves its webhooks, and asks each instance and the plugin
    endpointSelector: &operator
      matchLabels:
        app.kubernetes.io/name: cloudnative-pg
    ingress:
      - fromEntities: [kube-apiserver, remote-node, host]
        toPorts:
          - ports:
              - { port: "9443", protocol: TCP }
    egress:
      - toEndpoints:
          - matchExpressions:
              - { key: io.kubernetes.pod.namespace, operator: Exists }
              - { key: cnpg.io/cluster, operator: Exists }
        toPorts:
          - ports:
              - { port: "8000", protocol: TCP }
      - toEndpoints:
          - &plugin
            matchLabels:
              app.kubernetes.io/name: plugin-barman-cloud
        toPorts: &grpc
          - ports:
              - { port: "9090", protocol: TCP }
  - description: The plugin answers the operator
    endpointSelector: *plugin
    ingress:
      - fromEndpoints: [*operator]
        toPorts: *grpc
