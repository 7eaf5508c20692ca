# The intended differences between the frozen formats and today's provider. The tests in tests/acceptance/stored fail for any other.
# Say above each entry why it harms nobody.

# The steps and the changed attributes in the plans of frozen states. No entry can allow a replacement or a reboot.
plans:
  # Flannel gets arguments that select the nodes' private network. That restarts the API servers and Flannel, but reboots no node.
  - formats: [format-1]
    clouds: [digitalocean, metal]
    lines:
      - "inferadb_cluster.demo: 1. Update 1 node in place: control-plane-0"
      - "inferadb_cluster.demo: Adds `KubeFlannelCNIConfig.extraArgs`."
      - "inferadb_cluster.demo: The Kubernetes API is down for about 1 minute each time that its only server restarts."
      - "inferadb_cluster.demo: 2. Update and restart Flannel"
  # The kubelets get thresholds for the disk that they share with the host. They restart, but no node reboots.
  - formats: [format-1]
    clouds: [docker]
    lines:
      - "inferadb_cluster.demo: 1. Update 2 nodes in place: control-plane-0, general-0"
      - >-
        inferadb_cluster.demo: Adds `KubeletConfig.config.evictionHard.imagefs.available`,
        `KubeletConfig.config.evictionHard.memory.available`, `KubeletConfig.config.evictionHard.nodefs.available`,
        `KubeletConfig.config.imageGCHighThresholdPercent`.
      - "inferadb_cluster.demo: The Kubernetes API is down for about 1 minute each time that its only server restarts."

# Stored names that today's provider no longer writes. Leave out `successor` only if nothing needs the name any more.
names:
  # The provider still reads this annotation on Google Cloud, and moves it when it next writes the anchor.
  - formats: [format-1]
    name: inferadb-record
    successor: inferadb-anchor
