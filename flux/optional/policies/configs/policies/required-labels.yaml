apiVersion: policies.kyverno.io/v1
kind: ValidatingPolicy
metadata:
  name: required-labels
spec:
  validationActions: [Audit]
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  validations:
    - expression: object.metadata.?labels[?'app.kubernetes.io/name'].orValue('') != ''
      message: The pod does not say which application it belongs to. Add the label app.kubernetes.io/name.
