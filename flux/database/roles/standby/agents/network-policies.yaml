apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-local-database
  namespace: fdb-dr
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: dr-agent
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              foundationdb.org/fdb-cluster-name: inferadb-fdb
      ports:
        - port: 4500
          protocol: TCP
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: inferadb
          podSelector:
            matchLabels:
              app.kubernetes.io/name: fdb-status
      ports:
        - port: 8080
          protocol: TCP
---
# Tailscale's control plane and relays, and tunnels to any port that the NAT of a peer chooses. The tailnet's policy restricts
# what is inside.
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-tailnet
  namespace: fdb-dr
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: dr-agent
  egress:
    - toEntities: [world]
      toPorts:
        - ports:
            - { port: "443", protocol: TCP }
            - { port: "1024", endPort: 65535, protocol: UDP }
