apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: external-secrets
  namespace: external-secrets
spec:
  interval: 1h
  timeout: 10m
  releaseName: external-secrets
  chart:
    spec:
      chart: external-secrets
      version: 2.9.0
      sourceRef:
        kind: HelmRepository
        name: external-secrets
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
    crds:
      annotations:
        helm.sh/resource-policy: keep # deleting the definitions would delete every Secret that came from the store
    rbac: # whoever can create an ExternalSecret can read the store
      aggregateToEdit: false
      aggregateToAdmin: false
    serviceAccount:
      name: external-secrets
    leaderElect: true
    priorityClassName: infrastructure
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
    webhook:
      priorityClassName: infrastructure
      resources:
        requests:
          cpu: 10m
          memory: 32Mi
        limits:
          memory: 128Mi
    certController:
      priorityClassName: infrastructure
      resources:
        requests:
          cpu: 10m
          memory: 48Mi
        limits:
          memory: 256Mi
