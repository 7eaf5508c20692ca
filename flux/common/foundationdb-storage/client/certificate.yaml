apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: fdb-client
  namespace: inferadb
spec:
  commonName: fdb-client
  usages: [digital signature, key encipherment, client auth]
  secretName: fdb-client-tls
  secretTemplate:
    annotations:
      flagger.app/config-tracking: disabled # clients reload a renewed certificate without a rollout
  issuerRef:
    kind: ClusterIssuer
    name: foundationdb
