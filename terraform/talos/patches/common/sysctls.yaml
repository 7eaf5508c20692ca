# Kernel parameters that can be set in containers too. Talos itself sets those of the Kernel Self Protection Project.
machine:
  sysctls:
    # Queue bursts of new connections instead of refusing them.
    net.core.somaxconn: "65535"
