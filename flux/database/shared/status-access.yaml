apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-status-readers
  namespace: inferadb
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [fdb-drain-guard, fdb-holder, fdb-log-drain-guard, region-gate] }
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: fdb-status
      ports:
        - port: 8080
          protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-fdb-status-from-readers
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - { key: app.kubernetes.io/name, operator: In, values: [fdb-drain-guard, fdb-holder, fdb-log-drain-guard, region-gate] }
      ports:
        - port: 8080
          protocol: TCP
