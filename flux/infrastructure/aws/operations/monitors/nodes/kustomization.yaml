# Monitors of the controllers that all nodes on AWS need, also the trial's.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ebs-csi-driver.yaml
  - kubelet-serving-cert-approver.yaml
