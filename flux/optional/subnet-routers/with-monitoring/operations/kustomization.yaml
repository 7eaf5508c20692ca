# The routers are outside the cluster, and only Tailscale knows whether people can reach them.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - alerts.yaml
  - cronjob.yaml
  - network-policies.yaml
configMapGenerator:
  - name: subnet-router-check
    namespace: tailscale
    files:
      - check.sh
    options:
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
