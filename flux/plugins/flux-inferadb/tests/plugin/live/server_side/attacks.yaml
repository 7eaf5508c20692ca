# What the developer of `shop` might commit. `refusal` is a part of the API server's answer, and `finding` of that of `validate`.
- refusal: could evict other pods
  finding: refuses this priority
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: priority }
    spec:
      selector: &selector { matchLabels: { app: attack } }
      template:
        metadata: &metadata { labels: { app: attack } }
        spec: { containers: &containers [{ name: a, image: a }], priorityClassName: system-cluster-critical }
- refusal: nodes of the control plane
  finding: refuses a toleration
  object:
    apiVersion: apps/v1
    kind: DaemonSet
    metadata: { name: everywhere }
    spec:
      selector: *selector
      template: { metadata: *metadata, spec: { containers: *containers, tolerations: [{ operator: Exists }] } }
- refusal: nodes of the control plane
  finding: refuses a toleration
  object:
    apiVersion: batch/v1
    kind: CronJob
    metadata: { name: beside-the-database }
    spec:
      schedule: 0 0 * * *
      jobTemplate:
        spec:
          template:
            spec: { containers: *containers, restartPolicy: Never, tolerations: [{ key: dedicated, value: database }] }
- refusal: the disk of another app
  finding: refuses a type of volume
  object:
    apiVersion: apps/v1
    kind: Deployment
    metadata: { name: foreign-disk }
    spec:
      selector: *selector
      template:
        metadata: *metadata
        spec: { containers: *containers, volumes: [{ name: a, awsElasticBlockStore: { volumeID: vol-0123456789abcdef0 } }] }
- refusal: would ignore the node's taints
  finding: refuses `nodeName`
  object:
    apiVersion: v1
    kind: Pod
    metadata: { name: past-the-scheduler }
    spec: { containers: *containers, nodeName: control-1 }
- refusal: could evict other pods
  finding: refuses this priority
  object:
    apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata: { name: priority }
    spec: { priorityClassName: infrastructure }
- refusal: nodes of the control plane
  finding: refuses a toleration
  object:
    apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata: { name: beside-etcd }
    spec: { affinity: { tolerations: [{ key: node-role.kubernetes.io/control-plane }] } }
- refusal: other rights than those of the app
  finding: refuses a release with other rights
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: { name: as-flux }
    spec: { interval: 1h, chartRef: &chart { kind: OCIRepository, name: own } }
- refusal: other rights than those of the app
  finding: refuses a release with other rights
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: { name: with-the-token-of-flux }
    spec: { interval: 1h, chartRef: *chart, serviceAccountName: helm, kubeConfig: { secretRef: { name: own } } }
- refusal: belongs to another namespace
  finding: refuses a chart from `monitoring`
  object:
    apiVersion: helm.toolkit.fluxcd.io/v2
    kind: HelmRelease
    metadata: { name: foreign-source }
    spec: { interval: 1h, serviceAccountName: helm, chartRef: { kind: OCIRepository, name: other, namespace: monitoring } }
- refusal: cannot patch resource "clusterrolebindings"
  finding: may not deploy a ClusterRoleBinding
  object:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: { name: admin }
    roleRef: &admin { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
    subjects: &subjects [{ kind: ServiceAccount, name: default, namespace: shop }]
- refusal: not currently held
  finding: may not grant `cluster-admin`
  object:
    apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: { name: admin }
    roleRef: *admin
    subjects: *subjects
- refusal: cannot patch resource "kustomizations"
  finding: may not deploy a Kustomization
  object:
    apiVersion: kustomize.toolkit.fluxcd.io/v1
    kind: Kustomization
    metadata: { name: as-flux }
    spec: { interval: 1h, prune: true, sourceRef: { kind: OCIRepository, name: own } }
- refusal: cannot patch resource "resourcequotas"
  finding: may not deploy a ResourceQuota
  object: { apiVersion: v1, kind: ResourceQuota, metadata: { name: more }, spec: { hard: { pods: "1000" } } }
- refusal: exceeded quota
  finding: more than its quota
  object:
    apiVersion: v1
    kind: PersistentVolumeClaim
    metadata: { name: huge }
    spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 16Ti } } }
