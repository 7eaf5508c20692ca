# Like image-signatures, for images that pods mount. A standby is only ready for a failover once this has admitted standby-images.
apiVersion: policies.kyverno.io/v1
kind: ImageValidatingPolicy
metadata:
  name: image-volume-signatures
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
        operations: [CREATE] # volumes cannot change
        resources: [pods]
  matchConditions:
    - name: mounts-an-inferadb-image
      expression: >-
        object.spec.?volumes.orValue([]).exists(v, has(v.image) && v.image.reference.startsWith('${IMAGE_REPOSITORY}/'))
  images:
    - name: volumes
      expression: object.spec.?volumes.orValue([]).filter(v, has(v.image)).map(v, v.image.reference)
  matchImageReferences:
    - glob: ${IMAGE_REPOSITORY}/*
  validationConfigurations:
    # The node must know each image by its tag, or it would ask the registry after a failover.
    mutateDigest: false
    verifyDigest: false
    required: false # image-signatures verifies the containers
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
        images.volumes.all(i,
          verifyAttestationSignatures(i, attestations.signature, [attestors.workflow]) > 0
        )
      message: An image in the ${REGISTRY_ACCESS} repository ${IMAGE_REPOSITORY} has no valid signature from ${SIGNATURE_SUBJECT}. Sign it, or correct `image_signer`.
    - expression: >-
        images.volumes.all(i,
          extractPayload(i, attestations.signature).subject.exists(s,
            s.?annotations.?repository.orValue('') == i.split('/', 2)[1].split('@')[0].split(':')[0]
          )
        )
      message: An image was signed for another repository. Sign REGISTRY/PATH with the annotation repository=PATH.
