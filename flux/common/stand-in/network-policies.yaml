apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: stand-in-store
  namespace: inferadb
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: stand-in-store
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchExpressions:
              - { key: app.kubernetes.io/component, operator: In, values: [engine, control] }
      ports:
        - { port: 8080, protocol: TCP }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-stand-in-store
  namespace: inferadb
spec:
  podSelector:
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [engine, control] }
  policyTypes: [Egress]
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: stand-in-store
      ports:
        - { port: 8080, protocol: TCP }
