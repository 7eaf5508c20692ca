# For names that no app has. Health checks of DNS use it, and do not verify it.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: default
  namespace: envoy-gateway-system
spec:
  secretName: default-tls
  commonName: default.invalid # a self-signed certificate is invalid without a subject
  dnsNames:
    - default.invalid
  issuerRef:
    kind: ClusterIssuer
    name: self-signed
