# Pebble plays Let's Encrypt, with another provider of DNS challenges.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: ClusterIssuer, name: letsencrypt-production|http-challenge }
    patch: |
      - { op: replace, path: /spec/acme/server, value: "https://127.0.0.1:14000/dir" }
      - { op: add, path: /spec/acme/skipTLSVerify, value: true }
  - target: { kind: ClusterIssuer, name: letsencrypt-production }
    patch: |
      - op: add
        path: /spec/acme/solvers/0/dns01
        value:
          acmeDNS: { host: "http://127.0.0.1:14001", accountSecretRef: { name: acme-dns, key: accounts } }
