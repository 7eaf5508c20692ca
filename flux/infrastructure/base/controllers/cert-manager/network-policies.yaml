# Certificate authorities, the cloud's DNS API, and the zone's name servers. A resolver would remember for 30 minutes that the record
# of a challenge was missing.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-authorities
  namespace: cert-manager
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/component: controller
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
            - { port: "53", protocol: TCP }
            - { port: "53", protocol: UDP }
---
# The API server's calls come from an address of its node, which Cilium may not attribute to `kube-apiserver`.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-webhook
  namespace: cert-manager
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/component: webhook
  ingress:
    - fromEntities: [kube-apiserver, remote-node, host]
      toPorts:
        - ports:
            - { port: "10250", protocol: TCP }
