# Loki has no authentication, so its port would let operators forge the audit log. They query it in Grafana.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operators-ports
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CONNECT]
        resources: [pods/portforward]
  matchConditions:
    - name: is-operator
      expression: "'inferadb:operators' in request.userInfo.groups"
    - name: is-no-admin
      expression: "!authorizer.group('').resource('secrets').namespace(request.namespace).check('get').allowed()"
  validations:
    - expression: "!request.name.startsWith('loki-')"
      reason: Forbidden
      message: Operators cannot forward Loki's port. Forward that of service/grafana, and query the logs there.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operators-ports
spec:
  policyName: operators-ports
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: monitoring
