# Values for the Cilium that clusters are bootstrapped with, from Cilium's documentation for Talos Linux (1.20). Flux adopts the
# release and must use the same values: flux/infrastructure/base/controllers/cilium.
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
