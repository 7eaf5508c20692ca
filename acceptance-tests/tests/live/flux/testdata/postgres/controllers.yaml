apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: OCIRepository, name: cloudnative-pg }
    patch: |
      - { op: add, path: /metadata/labels, value: { flux-live.inferadb.com/on-loopback: "true" } }
      - { op: add, path: /spec/url, value: "oci://127.0.0.1:5000/charts/cloudnative-pg" }
      - { op: add, path: /spec/ref/tag, value: 1.0.0 }
      - { op: add, path: /spec/insecure, value: true }
  - target: { kind: OCIRepository, name: plugin-barman-cloud }
    patch: |
      - { op: add, path: /metadata/labels, value: { flux-live.inferadb.com/on-loopback: "true" } }
      - { op: add, path: /spec/url, value: "oci://127.0.0.1:5000/charts/plugin-barman-cloud" }
      - { op: add, path: /spec/ref/tag, value: 1.0.0 }
      - { op: add, path: /spec/insecure, value: true }
  # cert-manager runs outside of the cluster.
  - target: { kind: HelmRelease, name: plugin-barman-cloud }
    patch: |
      - { op: remove, path: /spec/dependsOn }
  # They need the cloud or Talos, or are stand-ins.
  - target: { kind: Deployment|DaemonSet|HelmRelease, name: csi-.*|kubelet-serving-cert-approver|external-secrets }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata: { name: any }
