# What all policies of Kyverno have in common.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      group: policies.kyverno.io
    patch: |
      # A wrong policy must not stop the control plane, the network, Flux or Kyverno, which are needed to correct it. By name:
      # whoever can label a namespace must not be able to exempt it.
      - op: add
        path: /spec/matchConstraints/namespaceSelector
        value:
          matchExpressions:
            - key: kubernetes.io/metadata.name
              operator: NotIn
              values: [flux-system, kube-system, kyverno]
      # Only pods are checked, not their controllers. Kyverno requires that for the copies of ../with-full.
      - op: add
        path: /spec/autogen
        value:
          podControllers:
            controllers: []
