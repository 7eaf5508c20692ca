# Network policies do not apply to the host network, so its pods reach the metadata service. That has the node's credentials, and
# the machine config with its secrets.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: host-network
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE] # the field is immutable
        resources: [pods]
  validations:
    - expression: "!object.spec.?hostNetwork.orValue(false)"
      reason: Forbidden
      message: >-
        Pods in this namespace cannot use the host network, because they could read the node's instance metadata. Remove hostNetwork, or add
        the namespace to the ValidatingAdmissionPolicyBinding host-network.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: host-network
spec:
  policyName: host-network
  validationActions: [Deny]
  matchResources:
    # By name: whoever can label a namespace must not be able to exempt it.
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system # docs/reference/network-policies.md lists its pods
