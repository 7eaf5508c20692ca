apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: OCIRepository, name: flagger }
    patch: |
      - { op: add, path: /metadata/labels, value: { flux-live.inferadb.com/on-loopback: "true" } }
      - { op: add, path: /spec/url, value: "oci://127.0.0.1:5000/charts/flagger" }
      - { op: add, path: /spec/ref/tag, value: 1.0.0 }
      - { op: add, path: /spec/insecure, value: true }
  # The only node is no control-plane node.
  - target: { kind: HelmRelease, name: flagger }
    patch: |
      - { op: remove, path: /spec/values/nodeSelector }
  # These are stand-ins, or do not run.
  - target: { kind: HelmRelease, name: cert-manager|cilium|external-secrets|flux-operator|local-path-provisioner|metrics-server }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
  # Alertmanager 0.31 keeps a group while Prometheus repeats its resolved alerts, so the next page waits for this interval. The
  # version that the tree deploys removes an empty group at once (`DestroyIfEmpty`). The value is the shortened `group_wait`.
  - target: { kind: HelmRelease, name: kube-prometheus-stack }
    patch: |
      - { op: test, path: /spec/values/alertmanager/config/route/routes/2/receiver, value: page }
      - { op: add, path: /spec/values/alertmanager/config/route/routes/2/group_interval, value: 3s }
      - { op: test, path: /spec/values/alertmanager/config/route/routes/3/receiver, value: page }
      - { op: add, path: /spec/values/alertmanager/config/route/routes/3/group_interval, value: 3s }
