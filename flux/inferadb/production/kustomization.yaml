apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../shared
transformers:
  - ../images
patches:
  # A patch without `target` would fail in a standby, whose role deletes the Deployment first.
  - target:
      kind: Deployment
      name: inferadb-engine
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value:
          requests: { cpu: 500m, memory: 512Mi }
          limits: { memory: 2Gi }
  # Only production has a certificate that every client trusts.
  - target:
      kind: Deployment
      name: probe
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: PUBLIC_CA, value: "true" }
