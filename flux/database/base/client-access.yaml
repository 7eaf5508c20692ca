# For InferaDB's services in this namespace, and for the apps with `database: true`.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-servers-from-clients
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              inferadb.com/fdb-client: "true"
        - namespaceSelector:
            matchLabels:
              inferadb.com/database-client: "true"
          podSelector:
            matchLabels:
              inferadb.com/fdb-client: "true"
      ports:
        - port: 4500
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-region-gate-from-clients
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              inferadb.com/fdb-client: "true"
        - namespaceSelector:
            matchLabels:
              inferadb.com/database-client: "true"
          podSelector:
            matchLabels:
              inferadb.com/fdb-client: "true"
      ports:
        - port: 8080
          protocol: TCP
