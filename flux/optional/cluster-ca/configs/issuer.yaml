# No public CA signs a name on Docker or that of a load balancer, so the cluster has its own. Clients find it in `ca.crt` of each
# certificate's Secret.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: cluster-ca
  namespace: cert-manager
spec:
  isCA: true
  commonName: ${CLUSTER_NAME}
  duration: 87600h
  privateKey:
    rotationPolicy: Never # clients keep a copy of the certificate
  secretName: cluster-ca
  issuerRef:
    kind: ClusterIssuer
    name: self-signed
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata:
  name: cluster-ca
spec:
  ca:
    secretName: cluster-ca
