# Kubelet settings of all nodes.
machine:
  kubelet:
    extraConfig:
      # Delete images that have not been used for a week.
      imageMaximumGCAge: 168h
