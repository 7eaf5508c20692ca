# Restart pods and drain nodes. Editing a workload or a Flux object, or running a command in a pod, would give access to Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: inferadb-operator
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: inferadb-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: inferadb-operator
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:operators
---
# Query Prometheus and silence alerts.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: inferadb-operator
  namespace: monitoring
rules:
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: inferadb-operator
  namespace: monitoring
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: inferadb-operator
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: inferadb:operators
---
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
