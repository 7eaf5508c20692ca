# Runs workloads on the control-plane node.
cluster:
  allowSchedulingOnControlPlanes: true
