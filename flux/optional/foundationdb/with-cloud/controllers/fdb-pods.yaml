# The monitor in each database pod reports to the operator in annotations. RBAC cannot limit it to its own pod, so its token could
# give a pod of control another image, which would read the master key. The token of a pod names that pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fdb-pods
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods]
  matchConditions:
    - name: is-server
      expression: request.userInfo.username == 'system:serviceaccount:inferadb:fdb-server'
  validations:
    - expression: oldObject.metadata.uid in request.userInfo.?extra[?'authentication.kubernetes.io/pod-uid'].orValue([])
      reason: Forbidden
      message: A server of FoundationDB can only change its own pod.
    - expression: >-
        object.spec == oldObject.spec &&
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?finalizers == oldObject.metadata.?finalizers &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
      reason: Forbidden
      message: A server of FoundationDB can only change the annotations of its pod.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fdb-pods
spec:
  policyName: fdb-pods
  validationActions: [Deny]
