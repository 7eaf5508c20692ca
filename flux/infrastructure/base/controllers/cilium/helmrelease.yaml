# Adopts the Cilium that the cluster was bootstrapped with. The values must equal terraform/talos/cilium-values.yaml, so that no agent
# restarts. A test compares them.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cilium
  namespace: kube-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would break the network
spec:
  interval: 1h
  timeout: 10m
  releaseName: cilium
  chartRef:
    kind: OCIRepository
    name: cilium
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
    ipam:
      mode: kubernetes # each node gets a pod CIDR from the cluster's `pod_cidr`
    kubeProxyReplacement: true
    socketLB:
      hostNamespaceOnly: true # also translates Service addresses in packets that a Tailscale Connector forwards
    k8sServiceHost: localhost # KubePrism, Talos' local load balancer for the Kubernetes API
    k8sServicePort: 7445

    # The published chart has digests, and the chart in Cilium's source has none. Flux would restart the agents to add them.
    image:
      useDigest: false
    operator:
      image:
        useDigest: false

    # Instead of a DaemonSet, each agent starts its own Envoy. It stays idle, because none of our policies has rules for HTTP.
    envoy:
      enabled: false
      prometheus:
        enabled: false

    # Talos mounts cgroup v2 itself. It forbids pods to load kernel modules, so SYS_MODULE is missing below.
    cgroup:
      autoMount:
        enabled: false
      hostRoot: /sys/fs/cgroup
    securityContext:
      capabilities:
        ciliumAgent: [CHOWN, KILL, NET_ADMIN, NET_RAW, IPC_LOCK, SYS_ADMIN, SYS_RESOURCE, DAC_OVERRIDE, FOWNER, SETGID, SETUID]
        cleanCiliumState: [NET_ADMIN, SYS_ADMIN, SYS_RESOURCE]

    # eBPF host routing would bypass Talos' host DNS, which serves cluster DNS since v1.8.
    bpf:
      hostLegacyRouting: true

    # Traffic between pods on different nodes (docs/architecture-decisions/platform.md). Cilium derives the MTU.
    encryption:
      enabled: true
      type: wireguard
    rollOutCiliumPods: true # or running agents would keep their old settings

    # Its hook only removes the rules of AWS' own CNI plugin, which Talos does not have.
    cni:
      iptablesRemoveAWSRules: false

    # On from the start, because turning it on restarts all agents. They serve flows once the release `hubble` has added their
    # certificate. The chart would generate a new one each time.
    hubble:
      tls:
        auto:
          enabled: false
        server:
          existingSecret: hubble-server-certs
      metrics:
        enabled:
          - drop:labelsContext=source_namespace,destination_namespace
          - flow
  # Flux adds the chart's digest to this label, which would restart the pods. The manifests in the machine config lack it too.
  postRenderers:
    - kustomize:
        patches:
          - target:
              kind: DaemonSet|Deployment
            patch: |
              - op: remove
                path: /spec/template/metadata/labels/helm.sh~1chart
