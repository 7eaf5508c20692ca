# Writes a VulnerabilityReport and an SbomReport for each container of each workload: docs/reference/supply-chain.md
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: trivy-operator
  namespace: trivy-system
spec:
  interval: 1h
  timeout: 10m
  releaseName: trivy-operator
  chartRef:
    kind: OCIRepository
    name: trivy-operator
    namespace: flux-system
  install:
    crds: CreateReplace
    disableWait: true # a scanner that is down must not block deployments
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    crds: CreateReplace
    disableWait: true
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    priorityClassName: background
    # It can create Jobs in every namespace (docs/architecture-decisions/security.md).
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
    podSecurityContext:
      runAsNonRoot: true
      runAsUser: 10000
      runAsGroup: 10000
      seccompProfile:
        type: RuntimeDefault
    resources:
      requests:
        cpu: 50m
        memory: 256Mi
      limits:
        memory: 1Gi
    operator:
      sbomGenerationEnabled: true
      scanJobsConcurrentLimit: 3
      scanJobTimeout: 15m
      builtInTrivyServer: true # otherwise, each scan downloads the vulnerability database
      accessGlobalSecretsAndServiceAccount: false # it could read every Secret. So it cannot scan private images
      # The first one starts the node collector, which mounts paths that Talos does not have. The second needs its results.
      infraAssessmentScannerEnabled: false
      clusterComplianceEnabled: false
    compliance:
      specs: []
    trivyOperator:
      useGCRServiceAccount: false
      scanJobPodPriorityClassName: background
      scanJobPodTemplateLabels: app.kubernetes.io/name=trivy-scan
      scanJobPodTemplatePodSecurityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
    trivy:
      severity: CRITICAL,HIGH
      timeout: 15m0s
      priorityClassName: background
      storageClassEnabled: false # the database is only a cache
      resources:
        requests:
          cpu: 100m
          memory: 256Mi
        limits:
          memory: 1Gi
      server:
        resources:
          requests:
            cpu: 50m
            memory: 256Mi
  # The server's defaults do not pass the Pod Security level `restricted`, and the chart documents no values for these fields.
  postRenderers:
    - kustomize:
        patches:
          - target:
              kind: StatefulSet
              name: trivy-server
            patch: |
              - op: add
                path: /spec/template/spec/securityContext/seccompProfile
                value:
                  type: RuntimeDefault
              - op: add
                path: /spec/template/spec/containers/0/securityContext/allowPrivilegeEscalation
                value: false
              - op: add
                path: /spec/template/spec/containers/0/securityContext/capabilities
                value:
                  drop: [ALL]
