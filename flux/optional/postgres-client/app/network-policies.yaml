apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: postgres
  namespace: ${APP}
specs:
  - description: Each pod of the app connects to PostgreSQL
    endpointSelector: {}
    egress:
      - toEndpoints:
          - &postgres
            matchExpressions:
              - { key: cnpg.io/cluster, operator: Exists }
        toPorts: &sql
          - ports:
              - { port: "5432", protocol: TCP }

  - description: The instances serve the app, and report to each other and to the operator
    endpointSelector: *postgres
    ingress:
      - fromEndpoints:
          - {}
        toPorts: *sql
      - fromEndpoints:
          - *postgres
          - matchLabels:
              io.kubernetes.pod.namespace: cnpg-system
              app.kubernetes.io/name: cloudnative-pg
        toPorts: &status
          - ports:
              - { port: "8000", protocol: TCP }
      - fromEndpoints:
          - matchLabels:
              io.kubernetes.pod.namespace: monitoring
              app.kubernetes.io/name: prometheus
        toPorts:
          - ports:
              - { port: "9187", protocol: TCP }
      # `kubectl cnpg` and `flux inferadb status` use the API server's proxy.
      - fromEntities: [kube-apiserver, remote-node, host]
        toPorts:
          - ports:
              - { port: "8000", protocol: TCP }
              - { port: "9187", protocol: TCP }
    egress:
      - toEndpoints: [*postgres]
        toPorts: *status
      - toEntities: [kube-apiserver]
        toPorts:
          - ports:
              - { port: "6443", protocol: TCP }
