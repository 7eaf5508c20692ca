apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The stand-ins for operators have no metrics.
  - target: { kind: PrometheusRule, name: monitoring }
    patch: |
      - { op: test, path: /spec/groups/0/rules/2/alert, value: TargetMissing }
      - { op: remove, path: /spec/groups/0/rules/2 }
  - target: { kind: OCIRepository, name: blackbox-exporter }
    patch: |
      - { op: add, path: /metadata/labels, value: { flux-live.inferadb.com/on-loopback: "true" } }
      - { op: add, path: /spec/url, value: "oci://127.0.0.1:5000/charts/blackbox-exporter" }
      - { op: add, path: /spec/ref/tag, value: 1.0.0 }
      - { op: add, path: /spec/insecure, value: true }
  # Only TestVolumes has its image.
  - target: { kind: CronJob, name: backup-copies }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
