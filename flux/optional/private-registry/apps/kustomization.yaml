# Uses the Secrets of ../configs and ../with-inferadb/configs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment|DaemonSet
      name: inferadb-(engine|control|dashboard)|standby-images
    patch: |
      - op: add
        path: /spec/template/spec/imagePullSecrets
        value:
          - name: registry
  - target:
      kind: ResourceSetInputProvider
      name: engine|control|dashboard
    patch: |
      - op: add
        path: /spec/secretRef
        value:
          name: registry
