# Before K8up starts a Job, it waits for those in any namespace whose labels name the same repository (operator/locker/locker.go).
# With such a Job, an app could stop the backups of another app.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: volume-backup-jobs
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs]
  validations:
    - expression: >-
        request.userInfo.username == 'system:serviceaccount:volume-backups:k8up' ||
        oldObject != null && object.metadata.?labels[?'k8up.io/repository-hash'] == oldObject.metadata.?labels[?'k8up.io/repository-hash']
      reason: Forbidden
      message: With the label k8up.io/repository-hash, this Job could stop the backups of another app. Remove the label.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: volume-backup-jobs
spec:
  policyName: volume-backup-jobs
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        inferadb.com/access: tenant
    objectSelector:
      matchExpressions:
        - { key: k8up.io/repository-hash, operator: Exists }
