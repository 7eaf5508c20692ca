apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cluster-autoscaler
  namespace: cluster-autoscaler
spec:
  interval: 1h
  timeout: 10m
  releaseName: cluster-autoscaler
  chart:
    spec:
      chart: cluster-autoscaler
      version: 9.59.0
      sourceRef:
        kind: HelmRepository
        name: cluster-autoscaler
        namespace: flux-system
  install:
    disableWait: true # no workload needs it, so its failure must not block the next Kustomizations
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    disableWait: true
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    fullnameOverride: cluster-autoscaler
    image:
      tag: v1.36.1 # it contains the scheduler, so it needs the cluster's minor version
    autoDiscovery:
      clusterName: ${CLUSTER_NAME} # enables the discovery
    autoscalingGroupsnamePrefix: ${AUTOSCALING_GROUPS} # a list in JSON. Empty if the groups have their own limits
    extraArgs:
      v: 2
      balance-similar-node-groups: true # a pool can have a group in each zone
      skip-nodes-with-local-storage: false # or every emptyDir would keep its node
    customArgs:
      - --startup-taint=node.cilium.io/agent-not-ready
    rbac:
      serviceAccount:
        name: cluster-autoscaler
    # It must run when there are no workers.
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
        effect: NoSchedule
    securityContext:
      runAsNonRoot: true
      runAsUser: 65532
      runAsGroup: 65532
      seccompProfile:
        type: RuntimeDefault
    containerSecurityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop: [ALL]
    resources:
      requests:
        cpu: 50m
        memory: 256Mi
      limits:
        memory: 600Mi
