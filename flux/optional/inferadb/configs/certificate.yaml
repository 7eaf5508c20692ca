apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: public
  namespace: envoy-gateway-system
spec:
  secretName: public-tls
  commonName: ${DNS_RECORD}.${DNS_ZONE} # a self-signed certificate is invalid without a subject
  dnsNames:
    - ${DNS_RECORD}.${DNS_ZONE}
  issuerRef:
    kind: ClusterIssuer
    name: ${TLS_ISSUER}
