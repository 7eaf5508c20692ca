apiVersion: policies.kyverno.io/v1
kind: ValidatingPolicy
metadata:
  name: allowed-registries
spec:
  validationActions: [Audit]
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [pods, pods/ephemeralcontainers]
  variables:
    # Anyone can publish to most registries, so an entry includes the publisher. It ends with `/`, or with `:` for one repository.
    - name: allowed
      expression: >-
        [
          '${IMAGE_REPOSITORY}/',
          '${FDB_AGENT_REPOSITORY}:',
          'docker.io/envoyproxy/',
          'docker.io/foundationdb/',
          'docker.io/grafana/',
          'docker.io/library/',
          'docker.io/rancher/local-path-provisioner:',
          'docker.io/rclone/rclone:',
          'docker.io/tailscale/',
          'docker.io/valkey/valkey:',
          'ghcr.io/alex1989hu/kubelet-serving-cert-approver:',
          'ghcr.io/cloudnative-pg/',
          'ghcr.io/external-secrets/',
          'ghcr.io/fluxcd/',
          'ghcr.io/getsops/sops:',
          'ghcr.io/k8up-io/k8up:',
          'ghcr.io/opencost/',
          'ghcr.io/siderolabs/',
          'mirror.gcr.io/aquasec/',
          'public.ecr.aws/aws-cli/',
          'public.ecr.aws/aws-ec2/',
          'public.ecr.aws/csi-components/',
          'public.ecr.aws/ebs-csi-driver/',
          'public.ecr.aws/eks/',
          'quay.io/jetstack/',
          'quay.io/kiwigrid/k8s-sidecar:',
          'quay.io/prometheus-operator/',
          'quay.io/prometheus/',
          'quay.io/thanos/',
          'registry.k8s.io/'
        ] + ${APP_REGISTRIES}
    - name: images
      expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([]) + object.spec.?ephemeralContainers.orValue([])).map(c, c.image) +
        object.spec.?volumes.orValue([]).filter(v, has(v.image)).map(v, v.image.reference)
    # A pod that is older than the policy must still be able to lose its finalizers.
    - name: existing
      expression: >-
        request.operation != 'UPDATE' ? [] :
        (oldObject.spec.containers + oldObject.spec.?initContainers.orValue([]) + oldObject.spec.?ephemeralContainers.orValue([])).map(c, c.image) +
        oldObject.spec.?volumes.orValue([]).filter(v, has(v.image)).map(v, v.image.reference)
    - name: refused
      expression: variables.images.filter(image, !(image in variables.existing) && !variables.allowed.exists(prefix, image.startsWith(prefix)))
  validations:
    - expression: size(variables.refused) == 0
      reason: Forbidden
      messageExpression: >-
        'Image ' + variables.refused[0] + ' is not from an allowed registry. Write its full name, such as docker.io/library/busybox, or add
        its publisher to apps.NAME.registries in the file of the environment.'
