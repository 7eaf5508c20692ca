apiVersion: cli.kyverno.io/v1alpha1
kind: Test
metadata:
  name: restricted-capabilities
policies: [policy.yaml] # written by fixtures_test.go
variables: values.yaml # likewise
resources: [pods.yaml]
results:
  - policy: restricted-capabilities
    isValidatingPolicy: true
    kind: Pod
    result: pass
    resources:
      - drops-all
      - binds-low-ports
      - exempt
  - policy: restricted-capabilities
    isValidatingPolicy: true
    kind: Pod
    result: fail
    resources:
      - no-security-context
      - drops-some
      - adds-one
      - privileged
      - init-container
      - ephemeral-container
      - other-service-account
      - other-namespace
