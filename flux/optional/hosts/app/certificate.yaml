apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: app-${APP}
  namespace: envoy-gateway-system
spec:
  secretName: app-${APP}-tls
  dnsNames: ${APP_HOSTS} # a list in JSON
  issuerRef:
    kind: ClusterIssuer
    name: ${APP_ISSUER}
