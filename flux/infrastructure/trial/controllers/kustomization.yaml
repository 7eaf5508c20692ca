apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/controllers
  - ../../base/controllers/kubelet-serving-cert-approver
  - ../../aws/controllers/admission-policies
  - ../../aws/controllers/ebs-csi-driver
  - quota.yaml
components:
  - ../../aws/controllers/external-secrets
