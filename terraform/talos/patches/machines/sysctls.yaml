# Kernel parameters that only exist in the host's network namespace. In containers, Talos would retry forever to set them.
machine:
  sysctls:
    # UDP tunnels (WireGuard, Tailscale) drop packets with the default buffers.
    net.core.rmem_max: "7500000"
    net.core.wmem_max: "7500000"
