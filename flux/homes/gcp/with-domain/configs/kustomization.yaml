apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: ClusterIssuer
      name: letsencrypt-.*
    patch: |
      - op: add
        path: /spec/acme/solvers/0/dns01
        value:
          cloudDNS:
            project: ${ACCOUNT_ID}
