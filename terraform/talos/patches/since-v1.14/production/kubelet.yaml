# Hardening of the kubelet.
apiVersion: v1alpha1
kind: KubeletConfig
extraArgs:
  # Request serving certificates from the cluster's CA, so that the API server and metrics-server can verify them. This needs
  # kubelet-serving-cert-approver, which Flux installs: until it approves the requests, `kubectl logs` and `kubectl exec` fail.
  rotate-server-certificates: "true"
config:
  # Limit fork bombs to their pod.
  podPidsLimit: 4096
