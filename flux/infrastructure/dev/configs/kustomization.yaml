apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base/configs
patches:
  - path: gateway.yaml
  # The port on which Docker publishes HTTPS. Without one, Envoy keeps that of the request.
  - target:
      kind: HTTPRoute
      name: redirect-to-https
    patch: |
      - op: add
        path: /spec/rules/0/filters/0/requestRedirect/port
        value: 8443
