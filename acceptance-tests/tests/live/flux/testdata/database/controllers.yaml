apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: HelmRelease, name: external-secrets }
    patch: |
      - { op: add, path: /spec/chart/metadata, value: { labels: { flux-live.inferadb.com/on-loopback: "true" } } }
  # They need the cloud or Talos.
  - target: { kind: CronJob|Deployment|DaemonSet, name: csi-.*|etcd-snapshots|kubelet-serving-cert-approver }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
