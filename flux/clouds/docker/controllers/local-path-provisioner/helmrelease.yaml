apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: local-path-provisioner
  namespace: local-path-provisioner
spec:
  interval: 1h
  timeout: 10m
  releaseName: local-path-provisioner
  chartRef:
    kind: OCIRepository
    name: local-path-provisioner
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
    storageClass:
      create: false
      provisionerName: rancher.io/local-path
    nodePathMap:
      - node: DEFAULT_PATH_FOR_NON_LISTED_NODES
        paths:
          - /var/lib/kubelet/local-path # Talos' kubelet runs in a container, and sees few writable paths of the node
    priorityClassName: infrastructure
    podSecurityContext:
      runAsNonRoot: true
      runAsUser: 65534
      runAsGroup: 65534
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
        memory: 32Mi
      limits:
        memory: 128Mi
    helperImage:
      tag: 1.37.0
    helperPod:
      resources:
        requests:
          cpu: 10m
          memory: 16Mi
        limits:
          memory: 64Mi
