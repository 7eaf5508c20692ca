apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-clients
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      inferadb.com/fdb-client: "true"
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
              app.kubernetes.io/name: region-gate
      ports:
        - port: 8080
          protocol: TCP
