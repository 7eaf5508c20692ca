# A ClusterIssuer keeps the CA's key out of the namespace `inferadb`, where the operator can read every Secret.
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: foundationdb
spec:
  ca:
    secretName: foundationdb-ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: fdb-operator
  namespace: inferadb
spec:
  commonName: fdb-operator
  usages: [digital signature, key encipherment, client auth]
  secretName: fdb-operator-tls
  issuerRef:
    kind: ClusterIssuer
    name: foundationdb
