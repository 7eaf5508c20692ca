apiVersion: cli.kyverno.io/v1alpha1
kind: Test
metadata:
  name: image-volume-signatures
policies: [policy.yaml] # written by fixtures_test.go
variables: values.yaml # likewise
resources: [pods.yaml]
results:
  - policy: image-volume-signatures
    isImageValidatingPolicy: true
    kind: Pod
    result: pass
    resources:
      - signed
  - policy: image-volume-signatures
    isImageValidatingPolicy: true
    kind: Pod
    result: fail
    resources:
      - unsigned
      - other-workflow
      - foreign-caller
