# FoundationDB gives full access to everyone with a certificate from its CA, and a ClusterIssuer signs for every namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fdb-certificates
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cert-manager.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [certificates]
      - apiGroups: [cert-manager.io]
        apiVersions: ["*"]
        operations: [CREATE] # their spec cannot change
        resources: [certificaterequests]
  matchConditions:
    - name: uses-the-issuer
      expression: object.spec.issuerRef.name == 'foundationdb' && object.spec.issuerRef.?kind.orValue('') == 'ClusterIssuer'
  variables:
    - name: isClient
      expression: >-
        namespaceObject.metadata.?labels[?'inferadb.com/database-client'].hasValue() &&
        object.spec.?commonName.orValue('') == 'fdb-client' && !object.spec.?isCA.orValue(false)
  validations:
    - expression: request.kind.kind != 'Certificate' || request.namespace in ['inferadb', 'fdb-dr'] || variables.isClient
      reason: Forbidden
      message: "Only the database and its clients get certificates from its CA. To connect an app, set `database: true` for the app."
    - expression: request.kind.kind != 'CertificateRequest' || request.userInfo.username == 'system:serviceaccount:cert-manager:cert-manager'
      reason: Forbidden
      message: Only cert-manager requests certificates from the database's CA. Create a Certificate instead.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fdb-certificates
spec:
  policyName: fdb-certificates
  validationActions: [Deny]
