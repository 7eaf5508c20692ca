# Policies add up, so a rule of the app's own would undo its key `egress`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: app-egress
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [cilium.io, networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [ciliumnetworkpolicies, networkpolicies]
  matchConditions:
    - name: by-the-app
      expression: >-
        request.userInfo.username == 'system:serviceaccount:flux-system:app-' + request.namespace ||
        request.userInfo.username.startsWith('system:serviceaccount:' + request.namespace + ':')
  variables:
    - name: specs
      expression: "[dyn(object).?spec.orValue({})] + dyn(object).?specs.orValue([])"
    # An app can keep its earlier rule until the hosts have their own.
    - name: isUnchanged
      expression: oldObject != null && variables.specs == [dyn(oldObject).?spec.orValue({})] + dyn(oldObject).?specs.orValue([])
  validations:
    - expression: >-
        variables.isUnchanged || variables.specs.all(spec, spec.?egress.orValue([]).all(rule,
        request.kind.kind == 'NetworkPolicy' ? rule.?to.orValue([]).size() > 0 && rule.to.all(peer, !has(peer.ipBlock))
        : rule.?toEntities.orValue([]) == ['kube-apiserver']))
      reason: Forbidden
      message: >-
        This policy would let the app reach further hosts. Remove its rules for the outside, and list the hosts in the app's key egress.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: app-egress
spec:
  policyName: app-egress
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        inferadb.com/egress: listed
