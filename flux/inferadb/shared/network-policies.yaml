apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-email
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/component: control
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "465", protocol: TCP }
