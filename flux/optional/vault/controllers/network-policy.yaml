apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-vault
  namespace: external-secrets
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: external-secrets
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - port: ${QUOTE:="}${VAULT_PORT}${QUOTE:="}
              protocol: TCP
