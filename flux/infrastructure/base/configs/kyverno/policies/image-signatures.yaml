apiVersion: policies.kyverno.io/v1
kind: ImageValidatingPolicy
metadata:
  name: image-signatures
spec:
  validationActions: [Audit]
  failurePolicy: Ignore
  webhookConfiguration:
    timeoutSeconds: 20 # for Sigstore's keys, and several requests to the registry
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers]
  # The API server evaluates this itself, so other pods, such as the database's, never wait for Kyverno.
  matchConditions:
    - name: starts-an-inferadb-image
      expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([]) + object.spec.?ephemeralContainers.orValue([])).exists(c,
          c.image.startsWith('ghcr.io/inferadb/') && (
            request.operation != 'UPDATE' ||
            !(oldObject.spec.containers + oldObject.spec.?initContainers.orValue([]) + oldObject.spec.?ephemeralContainers.orValue([]))
              .exists(old, old.image == c.image)
          )
        )
  matchImageReferences:
    - glob: ghcr.io/inferadb/*
  validationConfigurations:
    # A tag could move between the check and the pull.
    mutateDigest: true
    verifyDigest: true
    required: true
  attestors:
    - name: workflow
      cosign:
        keyless:
          identities:
            # Only the branch: GitHub also resolves the commits of forks in this repository.
            - issuer: https://token.actions.githubusercontent.com
              subject: https://github.com/inferadb/deploy/.github/workflows/sign-image.yaml@refs/heads/main
        ctlog:
          url: https://rekor.sigstore.dev
  # `cosign sign` writes an in-toto statement of this type.
  attestations:
    - name: signature
      intoto:
        type: https://sigstore.dev/cosign/sign/v1
  validations:
    - expression: >-
        (images.containers + images.initContainers + images.ephemeralContainers).all(i,
          verifyAttestationSignatures(i, attestations.signature, [attestors.workflow]) > 0
        )
      message: An image of InferaDB has no valid signature. Sign it with the workflow sign-image.yaml of inferadb/deploy.
    # Each repository that calls the workflow gets its identity, so the workflow adds the caller to what it signs. The certificate
    # names the caller too, but Kyverno 1.19 ignores `additionalExtensions` in this kind of policy.
    - expression: >-
        (images.containers + images.initContainers + images.ephemeralContainers).all(i,
          extractPayload(i, attestations.signature).subject.exists(s,
            s.?annotations.?repository.orValue('') == i.split('@')[0].split(':')[0].replace('ghcr.io/', '')
          )
        )
      message: An image of InferaDB was signed for another repository. Sign ghcr.io/inferadb/NAME from the repository inferadb/NAME.
