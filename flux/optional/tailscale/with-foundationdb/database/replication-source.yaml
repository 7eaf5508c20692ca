# Lets the DR agents of a standby reach this region. The role `standby` removes everything with the label.
#
# FoundationDB's clients connect to each process at its own address, so the agents need a route to the pods, not a proxy.
apiVersion: tailscale.com/v1alpha1
kind: Connector
metadata:
  name: foundationdb
  labels:
    inferadb.com/database-role: active
spec:
  replicas: 2
  hostnamePrefix: ${CLUSTER_NAME}-fdb
  proxyClass: default
  tags:
    - tag:fdb-${ENVIRONMENT}
  subnetRouter:
    advertiseRoutes:
      - ${POD_CIDR}
      - ${ACTIVE_REGION_DNS}/32
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-servers-from-standby
  namespace: inferadb
  labels:
    inferadb.com/database-role: active
spec:
  podSelector:
    matchLabels:
      foundationdb.org/fdb-cluster-name: inferadb-fdb
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: tailscale
          podSelector:
            matchLabels:
              tailscale.com/parent-resource-type: connector
      ports:
        - port: 4500
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-status-from-standby
  namespace: inferadb
  labels:
    inferadb.com/database-role: active
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: tailscale
          podSelector:
            matchLabels:
              tailscale.com/parent-resource-type: connector
      ports:
        - port: 8080
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-status
  namespace: tailscale
  labels:
    inferadb.com/database-role: active
spec:
  podSelector:
    matchLabels:
      tailscale.com/parent-resource-type: connector
  policyTypes: [Egress]
  egress:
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
# A Connector forwards the other region's connections to FoundationDB, from its own address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-foundationdb
  namespace: tailscale
  labels:
    inferadb.com/database-role: active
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
