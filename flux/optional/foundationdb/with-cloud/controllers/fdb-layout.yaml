# Refuses changes that FoundationDB's operator would start, but cannot finish safely on these nodes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fdb-layout
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps.foundationdb.org]
        apiVersions: [v1beta2]
        operations: [UPDATE]
        resources: [foundationdbclusters]
        resourceNames: [inferadb-fdb]
  variables:
    # The old and the new claim of each class with a volume. A class without its own has that of `general`.
    - name: claims
      expression: >-
        ['log', 'storage'].map(class, [oldObject, object].map(database,
        database.spec.processes[?class].?volumeClaimTemplate.orValue(database.spec.processes.general.volumeClaimTemplate)))
    - name: sizes
      expression: variables.claims.map(pair, pair.map(claim, claim.?metadata.?annotations[?'inferadb.com/volume-size'].orValue('')))
  validations:
    - expression: variables.claims.all(pair, pair[0].spec == pair[1].spec)
      message: A change of volumeClaimTemplate.spec replaces every process. Revert it. To enlarge volumes, raise database.volume_size.
    - expression: variables.sizes.all(pair, pair[0] == pair[1] || isQuantity(pair[1]))
      message: FDB_VOLUME_SIZE is not a quantity. Use a value such as 128Gi.
    # The existing volumes would stay, but the next new process would get one that is too small for its share of the data.
    - expression: >-
        variables.sizes.all(pair, !pair.all(size, isQuantity(size)) || !quantity(pair[1]).isLessThan(quantity(pair[0])))
      message: The volumes of a database cannot shrink. Revert database.volume_size.
    # The operator would change the mode before it restarts the processes with their data halls.
    - expression: object.spec.databaseConfiguration.redundancy_mode == oldObject.spec.databaseConfiguration.redundancy_mode
      message: The redundancy mode of an existing database cannot change. Revert the size, and see https://github.com/inferadb/deploy/blob/main/docs/reference/cost-estimation.md.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fdb-layout
spec:
  policyName: fdb-layout
  validationActions: [Deny]
