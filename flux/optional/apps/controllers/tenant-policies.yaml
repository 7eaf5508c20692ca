# For apps without `cluster_admin`. The rule for pods is the one that protects. Those for workloads only fail earlier.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: app-scheduling
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["", apps, batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [cronjobs, daemonsets, deployments, jobs, pods, replicasets, statefulsets]
      - apiGroups: [postgresql.cnpg.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [clusters]
  matchConditions:
    - name: not-being-deleted # it must still be able to lose its finalizers
      expression: "!has(object.metadata.deletionTimestamp)"
  variables:
    - name: pod
      expression: >-
        request.kind.kind in ['Pod', 'Cluster'] ? dyn(object).spec :
        request.kind.kind == 'CronJob' ? dyn(object).spec.jobTemplate.spec.template.spec : dyn(object).spec.template.spec
    - name: tolerations
      expression: >-
        request.kind.kind == 'Cluster' ? variables.pod.?affinity.?tolerations.orValue([]) : variables.pod.?tolerations.orValue([])
  validations:
    - expression: variables.pod.?priorityClassName.orValue('') in ['', 'background']
      reason: Forbidden
      message: >-
        With this priority, the app could evict other pods. Remove priorityClassName, or set it to background.
    # The scheduler has set the node of an existing pod.
    - expression: variables.pod.?nodeName.orValue('') == '' || request.kind.kind == 'Pod' && request.operation == 'UPDATE'
      reason: Forbidden
      message: >-
        With nodeName, the pod would ignore the node's taints. Use a nodeSelector.
    - expression: >-
        !variables.tolerations.exists(t,
          t.?key.orValue('') in ['', 'node-role.kubernetes.io/control-plane'] ||
          t.key == 'dedicated' && (t.?operator.orValue('') == 'Exists' || t.?value.orValue('') == 'database'))
      reason: Forbidden
      message: >-
        With this toleration, the app could run on the nodes of the control plane or the database. Tolerate only the key and the value
        of your own taints.
    # The level `baseline` of Pod Security allows volumes that name a disk.
    - expression: >-
        variables.pod.?volumes.orValue([]).all(volume, volume.all(field, field in [
          'name', 'configMap', 'downwardAPI', 'emptyDir', 'ephemeral', 'image', 'persistentVolumeClaim', 'projected', 'secret']))
      reason: Forbidden
      message: >-
        With this type of volume, the app could mount the disk of another app. Use a PersistentVolumeClaim.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: app-scheduling
spec:
  policyName: app-scheduling
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        inferadb.com/access: tenant
---
# Without an account, Flux installs a release as a cluster administrator.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: app-helm-releases
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [helm.toolkit.fluxcd.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [helmreleases]
  matchConditions:
    - name: new-spec # an older release must still be able to lose its finalizer
      expression: oldObject == null || object.spec != oldObject.spec
  variables:
    - name: sources
      expression: >-
        (has(object.spec.chartRef) ? [dyn(object.spec.chartRef)] : []) + (has(object.spec.chart) ? [dyn(object.spec.chart.spec.sourceRef)] : [])
  validations:
    - expression: object.spec.?serviceAccountName.orValue('') != '' && !has(object.spec.kubeConfig)
      reason: Forbidden
      message: >-
        Flux would install this release with other rights than those of the app. Set spec.serviceAccountName to helm, and no
        spec.kubeConfig.
    # Flux creates the HelmChart NAMESPACE-NAME beside the source. With a free name, an app could replace a chart of the platform.
    - expression: >-
        variables.sources.all(s, s.?namespace.orValue('') in ['', request.namespace] ||
          [s.kind, s.namespace, s.name, object.metadata.name] == ['GitRepository', 'flux-system', 'flux-system', request.namespace])
      reason: Forbidden
      message: >-
        The chart's source belongs to another namespace. Add a source to the app. For a chart in your repository, give the release the
        name of the app.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: app-helm-releases
spec:
  policyName: app-helm-releases
  validationActions: [Deny]
  matchResources:
    namespaceSelector:
      matchLabels:
        inferadb.com/access: tenant
