apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: k8up
  namespace: volume-backups
spec:
  interval: 1h
  timeout: 10m
  releaseName: k8up
  chartRef:
    kind: OCIRepository
    name: k8up
    namespace: flux-system
  install:
    crds: CreateReplace
    disableHooks: true # the only hook deletes the roles of K8up 1 in all namespaces
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    crds: CreateReplace
    disableHooks: true
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  uninstall:
    disableHooks: true
  driftDetection:
    mode: enabled
  values:
    k8up:
      envVars:
        - { name: BACKUP_PODEXECACCOUNTNAME, value: volume-backups }
        - { name: BACKUP_PROMURL, value: "" }
        # Each claim gets its own Job, which can then run as the user of that claim's files.
        - { name: BACKUP_ENABLE_RELAXED_SCHEDULING, value: "true" }
        # A claim cannot be deleted while a completed pod refers to it.
        - { name: BACKUP_GLOBAL_SUCCESSFUL_JOBS_HISTORY_LIMIT, value: "0" }
        - { name: BACKUP_GLOBAL_FAILED_JOBS_HISTORY_LIMIT, value: "1" }
    priorityClassName: infrastructure
    # Its role can create Jobs in every namespace (docs/architecture-decisions/security.md).
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
    podSecurityContext:
      runAsNonRoot: true
      seccompProfile:
        type: RuntimeDefault
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    resources:
      requests:
        cpu: 10m
        memory: 48Mi
      limits:
        memory: 512Mi
