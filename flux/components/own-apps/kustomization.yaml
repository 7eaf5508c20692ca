# What the platform gives the namespaces in `apps` of the environment's file: docs/operate/own-apps.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - namespaces.yaml
patches:
  - target:
      kind: Gateway
      name: public
    patch: |
      - op: test
        path: /spec/listeners/1/name
        value: https
      - op: replace
        path: /spec/listeners/1/allowedRoutes/namespaces/selector
        value:
          matchExpressions:
            - key: kubernetes.io/metadata.name
              operator: In
              values: ${ROUTE_NAMESPACES}
