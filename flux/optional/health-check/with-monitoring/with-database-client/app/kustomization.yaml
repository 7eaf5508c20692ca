apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # The app has no pods in a standby. Its public name is still probed from there.
  - target: { kind: Probe, name: app-(gateway|route)-.* }
    patch: |
      - op: add
        path: /spec/targets/staticConfig/relabelingConfigs
        value:
          - { targetLabel: __tmp_role, replacement: "${DATABASE_ROLE}" }
          - { sourceLabels: [__tmp_role], regex: standby, action: drop }
