# Agents show their flows to every client with a certificate of this CA, so it signs nothing else.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: hubble-self-signed
  namespace: kube-system
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: hubble-ca
  namespace: kube-system
spec:
  isCA: true
  commonName: hubble-ca
  duration: 87600h
  privateKey:
    rotationPolicy: Never
  secretName: hubble-ca
  issuerRef:
    kind: Issuer
    name: hubble-self-signed
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: hubble
  namespace: kube-system
spec:
  ca:
    secretName: hubble-ca
