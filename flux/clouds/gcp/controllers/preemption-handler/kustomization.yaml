# Drains a spot node in the two minutes between Google's notice and its shutdown (docs/architecture-decisions/clusters.md).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - daemonset.yaml
configMapGenerator:
  - name: preemption-handler
    namespace: kube-system
    files:
      - drain.sh
    options:
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
