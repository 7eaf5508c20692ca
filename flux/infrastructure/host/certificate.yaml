# For one host only. A browser sends the requests for all names of a certificate over one connection, and each listener only has the
# routes of its own name.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: ${LISTENER}
  namespace: envoy-gateway-system
spec:
  secretName: ${LISTENER}-tls
  dnsNames: ${DNS_NAMES} # a list in JSON
  issuerRef:
    kind: ClusterIssuer
    name: ${ISSUER}
