# Dev has one region, so its CA does not have to be shared.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: foundationdb-ca
  namespace: cert-manager
spec:
  isCA: true
  commonName: foundationdb-ca
  duration: 87600h
  privateKey:
    rotationPolicy: Never
  secretName: foundationdb-ca
  issuerRef:
    kind: ClusterIssuer
    name: self-signed
