# Uses InferaDB as a client does, through the gateway of its own region: README.md
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - alerts.yaml
  - deployment.yaml
  - network-policies.yaml
  - pod-monitor.yaml
configMapGenerator:
  - name: probe
    namespace: inferadb
    files:
      - canary.sh
      - check.sh
      - client.sh
      - run.sh
      - serve.sh
    options:
      annotations:
        kustomize.toolkit.fluxcd.io/substitute: disabled
