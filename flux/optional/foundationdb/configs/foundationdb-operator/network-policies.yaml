apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-operator
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-operator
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
apiVersion: cilium.io/v2
kind: CiliumNetworkPolicy
metadata:
  name: allow-fdb-operator-api-server
  namespace: inferadb
spec:
  endpointSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-operator
  egress:
    - toEntities: [kube-apiserver]
      toPorts:
        - ports:
            - { port: "6443", protocol: TCP }
