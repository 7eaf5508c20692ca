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
      - op: add
        path: /metadata/labels/inferadb.com~1access
        value: ${APP_ACCESS}
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1enforce
        value: ${APP_POD_SECURITY}
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1warn
        value: ${APP_POD_SECURITY}
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1audit
        value: ${APP_POD_SECURITY}
