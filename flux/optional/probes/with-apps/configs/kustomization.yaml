apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  # Network policies admit no other pod. Without the PROXY protocol, a client that another node forwards has such an address
  # too, and the header keeps that mistake from admitting everybody.
  - target: { kind: SecurityPolicy, name: allowed-clients }
    patch: |
      - op: add
        path: /spec/authorization/rules/-
        value:
          name: route-probe
          action: Allow
          principal:
            clientCIDRs:
              - ${POD_CIDR}
            headers:
              - { name: user-agent, values: [inferadb-probe] }
