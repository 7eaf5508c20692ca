# A major upgrade and a restore each start a new history, whose WAL files can have the names of the old ones. In one folder, neither
# history could be restored (cloudnative-pg, docs/src/postgres_upgrades.md).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: postgres-archive
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [postgresql.cnpg.io]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [clusters]
  # Each list has the old value, and then the new one.
  variables:
    - name: specs
      expression: "[dyn(oldObject).spec, dyn(object).spec]"
    - name: archives
      expression: >-
        variables.specs.map(spec, spec.?plugins.orValue([])
        .filter(plugin, plugin.name == 'barman-cloud.cloudnative-pg.io' && plugin.?enabled.orValue(true))
        .map(plugin, [plugin.?parameters.?barmanObjectName.orValue(''), plugin.?parameters.?serverName.orValue(request.name)]))
    - name: keepsArchive
      expression: size(variables.archives[1]) > 0 && variables.archives[0] == variables.archives[1]
    - name: majors
      expression: >-
        variables.specs.map(spec, has(spec.imageCatalogRef) ? string(spec.imageCatalogRef.major) :
        string(spec.?imageName.orValue('')).split('@')[0].find(':[0-9]+[^/]*$').find('[0-9]+'))
    - name: recoveries
      expression: variables.specs.map(spec, spec.?bootstrap.?recovery.orValue({}))
  validations:
    - expression: "!variables.keepsArchive || '' in variables.majors || variables.majors[0] == variables.majors[1]"
      reason: Forbidden
      message: Another major version needs a new serverName in spec.plugins. Change both in one commit.
    - expression: >-
        !variables.keepsArchive || size(variables.recoveries[1]) == 0 ||
        variables.recoveries[0].?source.orValue('') == variables.recoveries[1].?source.orValue('') &&
        variables.recoveries[0].?recoveryTarget.orValue({}) == variables.recoveries[1].?recoveryTarget.orValue({})
      reason: Forbidden
      message: Another restore needs a new serverName in spec.plugins. Restore into a new Cluster.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: postgres-archive
spec:
  policyName: postgres-archive
  validationActions: [Deny]
