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
---
# A Connector forwards the other region's connections to FoundationDB, from its own address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-foundationdb
  namespace: tailscale
spec:
  podSelector:
    matchLabels:
      tailscale.com/parent-resource-type: connector
  policyTypes:
    - Egress
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchExpressions:
              - key: foundationdb.org/fdb-cluster-name
                operator: Exists
      ports:
        - port: 4500
          protocol: TCP
