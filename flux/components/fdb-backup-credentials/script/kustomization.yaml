# The Kustomization `configs` applies the script, because the operator needs it first.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
configMapGenerator:
  - name: backup-credentials-script
    namespace: inferadb
    files:
      - refresh.sh
    options:
      disableNameSuffixHash: true # kustomize does not update references in custom resources
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
