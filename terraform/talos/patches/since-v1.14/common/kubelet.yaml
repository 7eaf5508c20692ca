# Kubelet settings of all nodes.
apiVersion: v1alpha1
kind: KubeletConfig
config:
  # Delete images that have not been used for a week.
  imageMaximumGCAge: 168h
