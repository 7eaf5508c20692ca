# Generated, so that dev needs no secret store. Engine and control use only the keys of the certificates.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: engine-identity
  namespace: inferadb
  labels:
    app.kubernetes.io/component: engine
spec:
  commonName: inferadb-engine
  secretName: engine-identity
  privateKey:
    algorithm: Ed25519
    encoding: PKCS8
    rotationPolicy: Never # pods read the key only when they start
  issuerRef:
    kind: ClusterIssuer
    name: ${TLS_ISSUER}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: control-identity
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  commonName: inferadb-control
  secretName: control-identity
  privateKey:
    algorithm: Ed25519
    encoding: PKCS8
    rotationPolicy: Never # pods read the key only when they start
  issuerRef:
    kind: ClusterIssuer
    name: ${TLS_ISSUER}
---
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata:
  name: control-master-key
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  length: 32 # bytes of an AES-256 key
  symbols: 0
  noUpper: false
  allowRepeat: true
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: control-master-key
  namespace: inferadb
  labels:
    app.kubernetes.io/component: control
spec:
  refreshPolicy: CreatedOnce # a new key could not decrypt the database
  dataFrom:
    - sourceRef:
        generatorRef:
          apiVersion: generators.external-secrets.io/v1alpha1
          kind: Password
          name: control-master-key
      rewrite:
        - regexp: { source: password, target: master.key }
