apiVersion: policies.kyverno.io/v1
kind: ImageValidatingPolicy
metadata:
  name: image-signatures
spec:
  validationActions:
    - ${SIGNATURE_ACTION}
  failurePolicy: ${SIGNATURE_FAILURE_POLICY}
  webhookConfiguration:
    timeoutSeconds: 20 # for Sigstore's keys, and several requests to the registry
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers]
  # The API server evaluates this itself, so other pods, such as the database's, never wait for Kyverno.
  # Nor do the images that a standby has verified in advance, with image-volume-signatures
  # (docs/architecture-decisions/security.md).
  matchConditions:
    - name: starts-an-inferadb-image
      expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([]) + object.spec.?ephemeralContainers.orValue([])).exists(c,
          c.image.startsWith('${IMAGE_REPOSITORY}/') && !(
            c.image in ['${IMAGE_REPOSITORY}/engine:${ENGINE_TAG:=none}', '${IMAGE_REPOSITORY}/control:${CONTROL_TAG:=none}'] &&
            ('${DATABASE_ROLE}' == 'standby' || c.image in '${HELD_IMAGES}'.split(','))
          ) &&
          !c.image.startsWith('${FDB_AGENT_REPOSITORY}:') && (
            request.operation != 'UPDATE' ||
            !(oldObject.spec.containers + oldObject.spec.?initContainers.orValue([]) + oldObject.spec.?ephemeralContainers.orValue([]))
              .exists(old, old.image == c.image)
          )
        )
  matchImageReferences:
    - glob: ${IMAGE_REPOSITORY}/*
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
            - issuer: ${SIGNATURE_ISSUER}
              subject: ${SIGNATURE_SUBJECT}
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
      message: An image in the ${REGISTRY_ACCESS} repository ${IMAGE_REPOSITORY} has no valid signature from ${SIGNATURE_SUBJECT}. Sign it, or correct `image_signer`.
    # Each repository that calls the workflow gets its identity, so the workflow adds the caller to what it signs. The certificate
    # names the caller too, but Kyverno 1.19 ignores `additionalExtensions` in this kind of policy.
    - expression: >-
        (images.containers + images.initContainers + images.ephemeralContainers).all(i,
          extractPayload(i, attestations.signature).subject.exists(s,
            s.?annotations.?repository.orValue('') == i.split('/', 2)[1].split('@')[0].split(':')[0]
          )
        )
      message: An image was signed for another repository. Sign REGISTRY/PATH with the annotation repository=PATH.
