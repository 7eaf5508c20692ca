# AWS' APIs. The node plugin does not call them.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-aws
  namespace: ebs-csi-driver
spec:
  endpointSelector:
    matchLabels:
      app: ebs-csi-controller
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
