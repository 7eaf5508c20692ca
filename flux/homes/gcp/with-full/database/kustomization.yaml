# FoundationDB reaches Cloud Storage through its S3 interface, which needs an HMAC key.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../../../common/fdb-backup-keys
