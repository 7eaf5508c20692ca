# The API server's calls come from an address of its node, which Cilium may not attribute to `kube-apiserver`.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-webhook
  namespace: pod-identity-webhook
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: pod-identity-webhook
  ingress:
    - fromEntities: [kube-apiserver, remote-node, host]
      toPorts:
        - ports:
            - { port: "8443", protocol: TCP }
