# The policies are in base/configs/kyverno: docs/reference/supply-chain.md
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kyverno
  namespace: kyverno
spec:
  interval: 1h
  timeout: 10m
  releaseName: kyverno
  chartRef:
    kind: OCIRepository
    name: kyverno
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
    global:
      priorityClassName: infrastructure
    config:
      # A cluster must boot, and Flux must be able to repair it, without Kyverno. The chart adds Kyverno's own namespace.
      webhooks:
        namespaceSelector:
          matchExpressions:
            - key: kubernetes.io/metadata.name
              operator: NotIn
              values: [flux-system, kube-system]
    features:
      registryClient:
        credentialHelpers: [default] # the others ask cloud metadata services, which pods cannot reach
    admissionController:
      replicas: 1
      container:
        resources:
          requests:
            cpu: 20m
            memory: 128Mi
          limits:
            memory: 512Mi
    # Writes the PolicyReports, which are the only result of the action `Audit`.
    reportsController:
      priorityClassName: background
      rbac:
        clusterRole:
          extraResources: # a policy is not ready unless this controller can read all that it matches
            - apiGroups: [""]
              resources: [pods/ephemeralcontainers]
              verbs: [get, list, watch]
      resources:
        requests:
          cpu: 10m
          memory: 96Mi
        limits:
          memory: 512Mi
    # No policy generates, changes or deletes existing objects.
    backgroundController:
      enabled: false
    cleanupController:
      enabled: false
