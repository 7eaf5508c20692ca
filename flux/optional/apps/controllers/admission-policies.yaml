# A route's SecurityPolicy replaces the gateway's, which has the allow list. Even in a merge, its own rules replace that.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: app-security-policies
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [gateway.envoyproxy.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [securitypolicies]
  validations:
    - expression: >-
        has(object.spec.mergeType) && !has(object.spec.authorization) ||
        object.metadata.?annotations[?'inferadb.com/bypass-allow-list'].orValue('') == 'true'
      reason: Forbidden
      message: >-
        This policy would replace allowed_client_cidrs. Set spec.mergeType to StrategicMerge and no spec.authorization, or set the
        annotation inferadb.com/bypass-allow-list to "true".
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: app-security-policies
spec:
  policyName: app-security-policies
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
        - { key: inferadb.com/app, operator: Exists }
---
# With an external IP, a Service gets the cluster's connections to that address (CVE-2020-8554).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: app-services
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [services]
  validations:
    - expression: object.spec.?externalIPs.orValue([]).size() == 0
      reason: Forbidden
      message: >-
        An app's Service cannot have external IPs. Remove them, and attach a route to the gateway.
    - expression: >-
        !(object.spec.type in ['LoadBalancer', 'NodePort']) ||
        object.metadata.?annotations[?'inferadb.com/bypass-allow-list'].orValue('') == 'true'
      reason: Forbidden
      message: >-
        Clients could reach this Service without allowed_client_cidrs. Remove spec.type and attach a route to the gateway, or set the
        annotation inferadb.com/bypass-allow-list to "true".
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: app-services
spec:
  policyName: app-services
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchExpressions:
        - { key: inferadb.com/app, operator: Exists }
