# The pod identity webhook fails open, so that its outage does not stop all pods. A pod that it misses would run without
# credentials until someone deletes it. This policy refuses such pods if they have the label below, and their controller tries
# again.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: role-token
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  validations:
    - expression: object.spec.?volumes.orValue([]).exists(volume, volume.name == 'aws-iam-token')
      message: >-
        The pod needs an IAM role, but has no token for it. Check that the Deployment pod-identity-webhook is ready, and that the pod's service
        account has the annotation eks.amazonaws.com/role-arn.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: role-token
spec:
  policyName: role-token
  validationActions: [Deny]
  matchResources:
    objectSelector:
      matchLabels:
        inferadb.com/iam-role: required
