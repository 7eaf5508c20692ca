# Whoever can create and read Secrets in a namespace can have Kubernetes fill one with the token of any service account there.
# Tailscale's proxies and a hook of Envoy Gateway can, on workers and beside a privileged controller
# (docs/architecture-decisions/security.md).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: token-secrets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [secrets]
  matchConditions:
    - name: is-service-account
      expression: "'system:serviceaccounts' in request.userInfo.groups"
    - name: is-not-flux
      expression: "!('system:serviceaccounts:flux-system' in request.userInfo.groups)"
  validations:
    - expression: object.?type.orValue('') != 'kubernetes.io/service-account-token'
      reason: Forbidden
      message: A service account cannot write the token Secret of a service account. Add the Secret to Git, or use a projected token.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: token-secrets
spec:
  policyName: token-secrets
  validationActions: [Deny]
