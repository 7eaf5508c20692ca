# What the CSI drivers without a Helm chart have in common. Each cloud sets the image and the arguments of the container
# `driver`. Both workloads use the host network, because the drivers read the metadata service when they start.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - controller.yaml
  - node.yaml
  - rbac.yaml
