# For `inferadb: false`: no database operator, and a health check that needs no engine.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../apps/base/health-check
  - healthy.yaml
patches:
  - target:
      name: (allow-)?fdb-operator.*|foundationdb(-ca)?|image-volume-signatures
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Any
      metadata:
        name: any
  - target:
      kind: HTTPRoute
      name: health-check
    patch: |
      - op: replace
        path: /spec/rules
        value:
          - matches:
              - path: { type: Exact, value: /healthz }
            filters:
              - type: ExtensionRef
                extensionRef: { group: gateway.envoyproxy.io, kind: HTTPRouteFilter, name: healthy }
