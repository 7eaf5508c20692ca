# No pod of this tree that runs on every worker can change Nodes, but one that you add may. With its token, root on a worker could
# label the worker as a control-plane node, and attract Flux. NodeRestriction stops only the kubelet.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: node-roles
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [nodes, nodes/status]
  matchConditions:
    - name: is-service-account
      expression: "'system:serviceaccounts' in request.userInfo.groups"
  variables:
    - name: before
      expression: oldObject.metadata.?labels.orValue({})
    - name: after
      expression: object.metadata.?labels.orValue({})
    - name: added
      expression: variables.after.filter(key, !(key in variables.before))
    - name: removed
      expression: variables.before.filter(key, !(key in variables.after))
  validations:
    - expression: >-
        !(variables.added + variables.removed).exists(key,
        key == 'node-role.kubernetes.io/control-plane' || key.contains('node-restriction.kubernetes.io/'))
      reason: Forbidden
      message: A service account cannot add or remove the control-plane role, or labels of node-restriction.kubernetes.io.
    # With an owner that does not exist, the garbage collector deletes the Node, and its name is free for any join token.
    - expression: object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
      reason: Forbidden
      message: A service account cannot change the owners of a Node.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: node-roles
spec:
  policyName: node-roles
  validationActions: [Deny]
---
# Pods select their pool by a label. Talos sets it with the kubelet's certificate, so NodeRestriction cannot protect it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: node-pools
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [nodes, nodes/status]
  matchConditions:
    - name: is-machine
      expression: request.userInfo.groups.exists(group, group in ['system:nodes', 'system:serviceaccounts'])
    - name: has-pool
      expression: oldObject.metadata.?labels[?'inferadb.com/pool'].hasValue()
  validations:
    - expression: object.metadata.?labels[?'inferadb.com/pool'] == oldObject.metadata.?labels[?'inferadb.com/pool']
      reason: Forbidden
      message: A node or a service account cannot move a Node to another pool.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: node-pools
spec:
  policyName: node-pools
  validationActions: [Deny]
