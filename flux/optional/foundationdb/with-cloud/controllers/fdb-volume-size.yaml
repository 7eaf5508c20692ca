# Enlarges FoundationDB's claims to the size in their annotation, which the operator keeps up to date
# (FoundationDB/fdb-kubernetes-operator, controllers/update_metadata.go).
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: fdb-volume-size
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: inferadb
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [persistentvolumeclaims]
  matchConditions:
    # Volumes cannot shrink.
    - name: smaller-than-its-annotation
      expression: >-
        quantity(object.metadata.?annotations[?'inferadb.com/volume-size'].orValue('0'))
        .isGreaterThan(quantity(object.spec.resources.requests.storage))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          [JSONPatch{
            op: 'replace', path: '/spec/resources/requests/storage', value: object.metadata.annotations['inferadb.com/volume-size']
          }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: fdb-volume-size
spec:
  policyName: fdb-volume-size
