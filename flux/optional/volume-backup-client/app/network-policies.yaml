# The bucket and the home's service for tokens, then the API server, which gets the list of the backups.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: volume-backups
  namespace: ${APP}
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: volume-backups
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
    - toEntities: [kube-apiserver]
      toPorts:
        - ports:
            - { port: "6443", protocol: TCP }
