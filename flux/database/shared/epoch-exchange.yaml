# Gates exchange signed epochs with the region that answers the public name: docs/operate/fencing.md
apiVersion: v1
kind: Service
metadata:
  name: fdb-epoch
  namespace: inferadb
spec:
  selector:
    app.kubernetes.io/name: fdb-status
  ports:
    - name: http
      port: 8081
      targetPort: epoch
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-epoch
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: region-gate
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: envoy-gateway-system
          podSelector:
            matchLabels:
              gateway.envoyproxy.io/owning-gateway-name: public
      ports:
        - port: 8081
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-region-gate-epoch
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: fdb-status
      ports:
        - port: 8081
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-epoch
  namespace: envoy-gateway-system
spec:
  podSelector:
    matchLabels:
      gateway.envoyproxy.io/owning-gateway-name: public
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
        - port: 8081
          protocol: TCP
