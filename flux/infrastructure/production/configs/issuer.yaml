# DNS challenges, because HTTP challenges only reach the active region. cert-manager uses its IAM role
# (shared/controllers/kustomization.yaml).
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: letsencrypt-production
spec:
  acme:
    server: https://acme-v02.api.letsencrypt.org/directory
    privateKeySecretRef:
      name: letsencrypt-production-account
    solvers:
      - selector:
          dnsZones:
            - ${DNS_ZONE}
        dns01:
          route53:
            region: ${AWS_REGION}
