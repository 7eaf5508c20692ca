apiVersion: cli.kyverno.io/v1alpha1
kind: Test
metadata:
  name: image-signatures
policies: [policy.yaml] # written by fixtures_test.go
variables: values.yaml # likewise
resources: [pods.yaml]
results:
  - policy: image-signatures
    isImageValidatingPolicy: true
    kind: Pod
    result: pass
    resources:
      - signed
      - signed-with-foreign-sidecar
  - policy: image-signatures
    isImageValidatingPolicy: true
    kind: Pod
    result: fail
    resources:
      - unsigned
      - other-workflow
      - other-branch
      - other-issuer
      - other-authority
      - other-image
      - foreign-caller
      - sibling-caller
      - unsigned-init-container
      - unsigned-ephemeral-container
      - tag-only
