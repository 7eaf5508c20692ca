# Monitors of the controllers that all nodes in a cloud need, also the trial's.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - kubelet-serving-cert-approver.yaml
