apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: fdb-server
  namespace: inferadb
spec:
  commonName: fdb-server
  usages: [digital signature, key encipherment, server auth, client auth]
  secretName: fdb-server-tls
  issuerRef:
    kind: ClusterIssuer
    name: foundationdb
---
# Backup agents, jobs and fdb-status.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: fdb-tools
  namespace: inferadb
spec:
  commonName: fdb-tools
  usages: [digital signature, key encipherment, client auth]
  secretName: fdb-tools-tls
  issuerRef:
    kind: ClusterIssuer
    name: foundationdb
