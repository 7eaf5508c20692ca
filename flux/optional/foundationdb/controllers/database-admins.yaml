# Limits the role in flux/database/base/admins.yaml, which RBAC cannot. Without it, database administrators could read the keys of
# engine and control: in their pods, or by mounting them into those of the database.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: database-admins
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CONNECT]
        resources: [pods/exec]
      - apiGroups: [apps.foundationdb.org]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [foundationdbclusters]
  matchConditions:
    - name: is-database-admin
      expression: "'inferadb:database-admins' in request.userInfo.groups"
    - name: is-no-admin
      expression: "!authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()"
  variables:
    - name: fields
      expression: "['databaseConfiguration', 'processGroupsToRemove', 'processGroupsToRemoveWithoutExclusion', 'skip']"
  validations:
    - expression: "request.operation != 'CONNECT' || request.name.startsWith('fdb-status-')"
      reason: Forbidden
      message: Database administrators can only run commands in deployment/fdb-status.
    - expression: >-
        request.operation != 'UPDATE' ||
        [dyn(object).spec, dyn(oldObject).spec].all(spec, spec.all(field,
          field in variables.fields || dyn(object).spec[?field] == dyn(oldObject).spec[?field]))
      reason: Forbidden
      messageExpression: "'Database administrators can only change ' + variables.fields.join(', ') + '. Change other fields in Git.'"
    # With an owner that does not exist, the garbage collector would delete the database.
    - expression: >-
        request.operation != 'UPDATE' ||
        ['finalizers', 'labels', 'ownerReferences'].all(field, dyn(object).metadata[?field] == dyn(oldObject).metadata[?field])
      reason: Forbidden
      message: Database administrators can only change the annotations of the metadata.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: database-admins
spec:
  policyName: database-admins
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: inferadb
