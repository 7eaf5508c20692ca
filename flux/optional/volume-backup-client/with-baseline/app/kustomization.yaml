# The files of such an app can belong to several users. Root reads them all, and restores their owners.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: PodConfig }
    patch: |
      - { op: replace, path: /spec/template/spec/securityContext/runAsNonRoot, value: false }
      - { op: add, path: /spec/template/spec/securityContext/runAsUser, value: 0 }
      - { op: add, path: /spec/template/spec/containers/0/securityContext/capabilities/add, value: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID] }
