# The Talos API of the control-plane nodes, then STS and the bucket.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-talos-api-and-bucket
  namespace: etcd-snapshots
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: etcd-snapshots
  egress:
    - toEntities: [kube-apiserver]
      toPorts:
        - ports:
            - { port: "50000", protocol: TCP }
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
