# What the namespace of a client needs for ../pod.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - certificate.yaml
  - network-policy.yaml
configMapGenerator:
  - name: follow-region-gate
    namespace: inferadb
    files:
      - follow-gate.sh
    options:
      disableNameSuffixHash: true # another Kustomization applies the pods of an app
