apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: ${APP}
resources:
  - ../../../namespaces/restricted
patches:
  - target: { kind: Namespace }
    patch: |
      - op: add
        path: /metadata/labels/inferadb.com~1app
        value: ${APP}
