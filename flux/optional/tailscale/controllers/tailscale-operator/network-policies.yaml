# Tailscale's API, control plane and relays.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-operator
  namespace: tailscale
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: tailscale-operator
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
---
# Proxies also open direct tunnels, to any port that the NAT of a peer chooses.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-tailnet
  namespace: tailscale
spec:
  endpointSelector:
    matchLabels:
      tailscale.com/managed: "true"
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
            - { port: "1024", endPort: 65535, protocol: UDP }
