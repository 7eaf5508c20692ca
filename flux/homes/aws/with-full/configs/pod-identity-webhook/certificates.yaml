# The API server trusts a CA, not the serving certificate itself, so that it accepts the old and the new one during a renewal.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: self-signed
  namespace: pod-identity-webhook
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: ca
  namespace: pod-identity-webhook
spec:
  isCA: true
  commonName: pod-identity-webhook-ca
  duration: 87600h
  privateKey:
    rotationPolicy: Never
  secretName: ca
  issuerRef:
    name: self-signed
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: ca
  namespace: pod-identity-webhook
spec:
  ca:
    secretName: ca
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: serving
  namespace: pod-identity-webhook
spec:
  dnsNames:
    - pod-identity-webhook.pod-identity-webhook.svc
  secretName: serving
  issuerRef:
    name: ca
