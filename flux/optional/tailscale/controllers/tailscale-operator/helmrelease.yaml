apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: tailscale-operator
  namespace: tailscale
spec:
  interval: 1h
  timeout: 10m
  releaseName: tailscale-operator
  chart:
    spec:
      chart: tailscale-operator
      version: 1.102.3
      sourceRef:
        kind: HelmRepository
        name: tailscale-operator
        namespace: flux-system
  install:
    crds: CreateReplace
    disableWait: true # the pod waits for the Secret `operator-oauth` from `operations`; `database` only needs the definitions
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
    ingressClass:
      enabled: false
    operatorConfig:
      hostname: ${CLUSTER_NAME}-operator
      # Tags by environment, so that the tailnet's policy can keep staging away from production.
      defaultTags:
        - tag:k8s-operator-${ENVIRONMENT}
      image:
        repository: docker.io/tailscale/k8s-operator
        pullPolicy: IfNotPresent
      podLabels:
        app.kubernetes.io/name: tailscale-operator
      priorityClassName: infrastructure
      # It can create privileged pods (docs/architecture-decisions/security.md).
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      podSecurityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop: [ALL]
      extraEnv:
        - name: XDG_CONFIG_HOME # it creates a directory there, and this user has no home
          value: /tmp
      resources:
        requests:
          cpu: 10m
          memory: 64Mi
        limits:
          memory: 256Mi
    proxyConfig:
      defaultTags: tag:k8s-${ENVIRONMENT}
      defaultProxyClass: default
      firewallMode: nftables
      image:
        repository: docker.io/tailscale/tailscale
