# client-access.yaml and ../shared allow further clients.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-servers
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              foundationdb.org/fdb-cluster-name: inferadb-fdb
        - podSelector:
            matchExpressions:
              - { key: app.kubernetes.io/name, operator: In, values: [fdb-operator, fdb-status] }
      ports:
        - port: 4500
          protocol: TCP
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 8081
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              foundationdb.org/fdb-cluster-name: inferadb-fdb
      ports:
        - port: 4500
          protocol: TCP
---
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-fdb-servers-api-server
  namespace: inferadb
spec:
  endpointSelector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
  egress:
    - toEntities: [kube-apiserver]
      toPorts:
        - ports:
            - { port: "6443", protocol: TCP }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-status
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 8080
          protocol: TCP
  egress:
    - to:
        - podSelector:
            matchLabels:
              foundationdb.org/fdb-cluster-name: inferadb-fdb
      ports:
        - port: 4500
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-region-gate-metrics
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: 8080
          protocol: TCP
