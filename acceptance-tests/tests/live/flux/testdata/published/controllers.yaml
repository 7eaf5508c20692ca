# What production's parts need on dev's Talos nodes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # Dev does not open these ports.
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - { op: replace, path: /spec/values/kubeControllerManager/enabled, value: false }
      - { op: replace, path: /spec/values/kubeScheduler/enabled, value: false }
      - { op: replace, path: /spec/values/kubeEtcd/enabled, value: false }
  # The test's pager, on the Docker host.
  - target: { kind: CiliumNetworkPolicy, name: allow-receivers }
    patch: |
      - { op: replace, path: /spec/egress/0/toPorts/0/ports/0/port, value: "9099" }
  # For three canaries at once.
  - target: { kind: ResourceQuota, name: inferadb }
    patch: |
      - { op: replace, path: /spec/hard/pods, value: "35" }
      - { op: replace, path: /spec/hard/limits.memory, value: 32Gi }
