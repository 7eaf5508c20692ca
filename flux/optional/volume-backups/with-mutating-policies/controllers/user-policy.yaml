# Pod Security lets no backup run as root, and only the app's user can read a file with the mode 0600. So a pod of K8up gets the user
# and the groups of a pod that mounts the same claim. It must not get `fsGroup`, with which the kubelet would change the files' modes.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: volume-backup-user
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  paramKind: { apiVersion: v1, kind: Pod }
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
  variables:
    - name: claims
      expression: object.spec.?volumes.orValue([]).filter(v, has(v.persistentVolumeClaim)).map(v, v.persistentVolumeClaim.claimName)
    - name: volumes
      expression: params.spec.?volumes.orValue([]).filter(v, v.?persistentVolumeClaim.?claimName.orValue('') in variables.claims).map(v, v.name)
    - name: containers
      expression: params.spec.containers.filter(c, c.?volumeMounts.orValue([]).exists(mount, mount.name in variables.volumes))
    # Only the status has the user of an image.
    - name: users
      expression: >-
        variables.containers.map(c, c.?securityContext.?runAsUser.orValue(params.spec.?securityContext.?runAsUser.orValue(0))).filter(uid, uid != 0) +
        params.?status.?containerStatuses.orValue([]).filter(s, variables.containers.exists(c, c.name == s.name))
          .map(s, s.?user.?linux.?uid.orValue(0)).filter(uid, uid != 0)
    - name: groups
      expression: >-
        params.spec.?securityContext.?supplementalGroups.orValue([]) +
        [?params.spec.?securityContext.?fsGroup, ?params.spec.?securityContext.?runAsGroup]
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          !has(object.spec.securityContext) || has(object.spec.securityContext.runAsUser) || size(variables.users) == 0 ? [] : [
            JSONPatch{op: 'add', path: '/spec/securityContext/runAsUser', value: variables.users[0]},
            JSONPatch{op: 'add', path: '/spec/securityContext/supplementalGroups', value: variables.groups}
          ]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: volume-backup-user
spec:
  policyName: volume-backup-user
  # Without a namespace, the policy runs once for each of these pods in the namespace of the new pod.
  paramRef:
    parameterNotFoundAction: Allow
    selector:
      matchExpressions:
        - { key: k8upjob, operator: DoesNotExist }
  matchResources:
    namespaceSelector:
      matchExpressions:
        - { key: inferadb.com/app, operator: Exists }
    objectSelector:
      matchLabels:
        k8upjob: "true"
