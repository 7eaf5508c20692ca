apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # DigitalOcean has no zones.
  - target:
      kind: Deployment
      name: dr-agent|fdb-backup-agent|fdb-status|pod-identity-webhook|region-gate
    patch: |
      - op: replace
        path: /spec/template/spec/topologySpreadConstraints/0/topologyKey
        value: kubernetes.io/hostname
  # It blocks the standard ports of SMTP. Amazon SES and others also offer implicit TLS on this one.
  - target:
      kind: Deployment
      name: inferadb-control
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: inferadb-control
      spec:
        template:
          spec:
            containers:
              - name: control
                env:
                  - { name: INFERADB__CONTROL__EMAIL__PORT, value: "2465" }
  - target:
      kind: CiliumNetworkPolicy
      name: allow-email
    patch: |
      - op: replace
        path: /spec/egress/0/toPorts/0/ports/0/port
        value: "2465"
