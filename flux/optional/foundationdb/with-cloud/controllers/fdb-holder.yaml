# Limits the role in flux/database/shared/holder.yaml, which RBAC cannot. Without it, the holder could mount any Secret of the
# namespace into the database's pods, or remove processes together with their data.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fdb-holder
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps.foundationdb.org]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [foundationdbclusters]
  matchConditions:
    - name: is-holder
      expression: request.userInfo.username == 'system:serviceaccount:inferadb:fdb-holder'
  validations:
    - expression: >-
        [dyn(object).spec, dyn(oldObject).spec].all(spec, spec.all(field,
          field in ['processCounts', 'processGroupsToRemove'] || dyn(object).spec[?field] == dyn(oldObject).spec[?field])) &&
        ['finalizers', 'labels', 'ownerReferences'].all(field, dyn(object).metadata[?field] == dyn(oldObject).metadata[?field])
      reason: Forbidden
      message: The holder can only change processCounts, processGroupsToRemove and annotations.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fdb-holder
spec:
  policyName: fdb-holder
  validationActions: [Deny]
