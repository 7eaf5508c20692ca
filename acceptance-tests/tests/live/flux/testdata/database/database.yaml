# Nine servers must fit on two cores: docs/architecture-decisions/tests.md
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: FoundationDBCluster }
    patch: |
      - { op: add, path: /spec/processes/general/customParameters/-, value: knob_commit_transaction_batch_interval_min=0.1 }
      - { op: add, path: /spec/processes/general/customParameters/-, value: knob_commit_transaction_batch_interval_max=0.1 }
      - { op: add, path: /spec/processes/general/customParameters/-, value: knob_metric_update_rate=0.5 }
      - { op: add, path: /spec/processes/general/customParameters/-, value: knob_run_loop_profiling_interval=0 }
