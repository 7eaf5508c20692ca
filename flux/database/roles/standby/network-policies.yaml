apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-servers-from-dr-agents
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: fdb-dr
          podSelector:
            matchLabels:
              app.kubernetes.io/name: dr-agent
      ports:
        - port: 4500
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-status-from-dr-agents
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: fdb-dr
          podSelector:
            matchLabels:
              app.kubernetes.io/name: dr-agent
      ports:
        - port: 8080
          protocol: TCP
