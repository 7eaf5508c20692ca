# The app could give its own pods the labels of those that back it up.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: CiliumNetworkPolicy, name: (postgres|volume)-backups }
    patch: |
      - op: remove
        path: /spec/egress/0/toEntities
      - op: add
        path: /spec/egress/0/toFQDNs
        value:
          - matchPattern: "s3.amazonaws.com"
          - matchPattern: "*.s3.amazonaws.com"
          - matchPattern: "s3.*.amazonaws.com"
          - matchPattern: "*.s3.*.amazonaws.com"
          - matchPattern: "s3.dualstack.*.amazonaws.com"
          - matchPattern: "*.s3.dualstack.*.amazonaws.com"
          - matchPattern: "sts.amazonaws.com"
          - matchPattern: "sts.*.amazonaws.com"
