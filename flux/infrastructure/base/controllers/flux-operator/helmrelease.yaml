# Adopts the release that `flux inferadb bootstrap` installs with these `values`. Use no variables in them.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: flux-operator
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # without the operator, nothing repairs or upgrades Flux
spec:
  interval: 1h
  timeout: 10m
  releaseName: flux-operator
  chartRef:
    kind: OCIRepository
    name: flux-operator
    namespace: flux-system
  install:
    crds: CreateReplace
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    crds: CreateReplace
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    priorityClassName: system-cluster-critical
    web:
      enabled: false # it has no authentication by default
    resources:
      requests:
        cpu: 20m
        memory: 64Mi
      limits:
        memory: 1Gi
