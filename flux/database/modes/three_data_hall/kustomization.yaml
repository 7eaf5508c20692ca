# A copy in each of three zones, on nine nodes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - node-reader.yaml
patches:
  - path: cluster.yaml
    target:
      kind: FoundationDBCluster
