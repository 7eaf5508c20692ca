# The bucket, and the home's service for tokens.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: postgres-backups
  namespace: ${APP}
spec:
  endpointSelector:
    matchExpressions:
      - { key: cnpg.io/cluster, operator: Exists }
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
