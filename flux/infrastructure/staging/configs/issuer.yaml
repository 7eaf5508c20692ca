# DNS challenges, because HTTP challenges only reach the active region. cert-manager uses its IAM role
# (shared/controllers/kustomization.yaml).
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: letsencrypt-staging
spec:
  acme:
    server: https://acme-staging-v02.api.letsencrypt.org/directory
    privateKeySecretRef:
      name: letsencrypt-staging-account
    solvers:
      - selector:
          dnsZones:
            - ${DNS_ZONE}
        dns01:
          route53:
            region: ${AWS_REGION}
