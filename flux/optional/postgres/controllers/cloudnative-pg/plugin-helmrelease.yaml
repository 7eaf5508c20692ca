apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: plugin-barman-cloud
  namespace: cnpg-system
spec:
  dependsOn: # for the certificates between the operator and the plugin
    - name: cert-manager
      namespace: cert-manager
  interval: 1h
  timeout: 10m
  releaseName: plugin-barman-cloud
  chartRef:
    kind: OCIRepository
    name: plugin-barman-cloud
    namespace: flux-system
  install:
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    priorityClassName: infrastructure
    # Its role can read every Secret (docs/architecture-decisions/security.md).
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
    resources:
      requests:
        cpu: 10m
        memory: 32Mi
      limits:
        memory: 512Mi
