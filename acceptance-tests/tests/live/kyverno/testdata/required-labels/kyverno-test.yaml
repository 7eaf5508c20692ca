apiVersion: cli.kyverno.io/v1alpha1
kind: Test
metadata:
  name: required-labels
policies: [policy.yaml] # written by fixtures_test.go
variables: values.yaml # likewise
resources: [pods.yaml]
results:
  - policy: required-labels
    isValidatingPolicy: true
    kind: Pod
    result: pass
    resources:
      - labelled
  - policy: required-labels
    isValidatingPolicy: true
    kind: Pod
    result: fail
    resources:
      - no-labels
      - other-label
      - empty-value
