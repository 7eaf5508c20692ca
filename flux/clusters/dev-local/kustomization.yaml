# The root of the cluster. The component adds the Kustomizations that Flux applies next.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cluster-settings.yaml
  - flux-system/flux-instance.yaml
components:
  - ../../components/cluster
