# Pod Security has one level for a whole namespace. If one pod needs the level `privileged`, this policy still restricts the
# others. An app with the level `baseline` has asked for the default capabilities.
apiVersion: policies.kyverno.io/v1
kind: ValidatingPolicy
metadata:
  name: restricted-capabilities
spec:
  validationActions: [Audit]
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      # The security context of a container is immutable.
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods/ephemeralcontainers]
  variables:
    # NAMESPACE/SERVICE_ACCOUNT. docs/reference/supply-chain.md has the reasons.
    - name: exempt
      expression: >-
        [
          'ebs-csi-driver/ebs-csi-node-sa',
          'fdb-dr/dr-agent',
          'local-path-provisioner/local-path-provisioner',
          'tailscale/proxies'
        ]
    - name: refused
      expression: >-
        (object.spec.containers + object.spec.?initContainers.orValue([]) + object.spec.?ephemeralContainers.orValue([])).filter(c,
          c.?securityContext.?privileged.orValue(false) ||
          !('ALL' in c.?securityContext.?capabilities.?drop.orValue([])) ||
          c.?securityContext.?capabilities.?add.orValue([]).exists(capability, capability != 'NET_BIND_SERVICE')
        ).map(c, c.name)
  validations:
    - expression: >-
        size(variables.refused) == 0 ||
        namespaceObject.metadata.?labels[?'pod-security.kubernetes.io/enforce'].orValue('') == 'baseline' ||
        object.metadata.namespace + '/' + object.spec.?serviceAccountName.orValue('default') in variables.exempt
      reason: Forbidden
      messageExpression: >-
        'Container ' + variables.refused[0] + ' has too many capabilities. Drop ALL, add at most NET_BIND_SERVICE, and do not set privileged.'
