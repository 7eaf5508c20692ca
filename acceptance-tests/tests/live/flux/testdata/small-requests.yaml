# All pods of a region must fit on one node with two cores.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: small-requests
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          object.spec.containers.transformList(index, container, container.?resources.requests.cpu.hasValue(),
            JSONPatch{op: "replace", path: "/spec/containers/" + string(index) + "/resources/requests/cpu", value: "10m"})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: small-requests
spec:
  policyName: small-requests
