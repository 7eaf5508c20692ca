# STS and S3.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-fdb-operator-backups
  namespace: inferadb
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-operator
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
