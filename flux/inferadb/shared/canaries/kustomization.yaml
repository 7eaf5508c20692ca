apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - engine.yaml
  - control.yaml
  - dashboard.yaml
  - metric-templates.yaml
  - routes.yaml
patches:
  - path: defaults.yaml
    target:
      kind: Canary
  - target:
      kind: Service
      name: inferadb-engine-promoted
    patch: |
      - op: replace
        path: /spec/selector/app.kubernetes.io~1name
        value: inferadb-engine-primary
  - target:
      kind: Service
      name: inferadb-control-promoted
    patch: |
      - op: replace
        path: /spec/selector/app.kubernetes.io~1name
        value: inferadb-control-primary
  # The probe's requests get the same deadlines as those of clients.
  - target:
      kind: BackendTrafficPolicy
      name: inferadb-engine
    patch: |
      - op: add
        path: /spec/targetRefs/-
        value: { group: gateway.networking.k8s.io, kind: HTTPRoute, name: engine-canary }
  - target:
      kind: BackendTrafficPolicy
      name: inferadb-control
    patch: |
      - op: add
        path: /spec/targetRefs/-
        value: { group: gateway.networking.k8s.io, kind: HTTPRoute, name: control-canary }
  - target:
      kind: BackendTrafficPolicy
      name: inferadb-dashboard
    patch: |
      - op: add
        path: /spec/targetRefs/-
        value: { group: gateway.networking.k8s.io, kind: HTTPRoute, name: dashboard-canary }
