apiVersion: cli.kyverno.io/v1alpha1
kind: Test
metadata:
  name: allowed-registries
policies: [policy.yaml] # written by fixtures_test.go
variables: values.yaml # likewise
resources: [pods.yaml]
results:
  - policy: allowed-registries
    isValidatingPolicy: true
    kind: Pod
    result: pass
    resources:
      - ours
      - two-publishers
      - one-repository
  - policy: allowed-registries
    isValidatingPolicy: true
    kind: Pod
    result: fail
    resources:
      - other-registry
      - other-publisher
      - similar-publisher
      - similar-repository
      - similar-host
      - short-name
      - port-that-hides-our-image
      - sidecar
      - init-container
      - ephemeral-container
      - image-volume
