apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - alerts.yaml
  - certificate.yaml
  - client-traffic.yaml
  - network-policies.yaml
patches:
  - target: { kind: Gateway, name: public }
    patch: |
      - op: add
        path: /spec/listeners/1
        value:
          name: https
          protocol: HTTPS
          port: 443
          hostname: ${DNS_RECORD}.${DNS_ZONE}
          tls:
            mode: Terminate
            certificateRefs:
              - name: public-tls
          allowedRoutes:
            namespaces:
              from: Selector
              selector:
                matchLabels:
                  kubernetes.io/metadata.name: inferadb
      - op: test
        path: /spec/listeners/2/name
        value: health-check
      - op: replace
        path: /spec/listeners/2/allowedRoutes/namespaces
        value:
          from: Selector
          selector:
            matchExpressions:
              - { key: kubernetes.io/metadata.name, operator: In, values: [envoy-gateway-system, inferadb] }
  # Network policies admit no other pod. Without the PROXY protocol, a client that another node forwards has such an address
  # too, and the header keeps that mistake from admitting everybody.
  - target: { kind: SecurityPolicy, name: allowed-clients }
    patch: |
      - op: add
        path: /spec/authorization/rules/-
        value:
          name: probe
          action: Allow
          principal:
            clientCIDRs:
              - ${POD_CIDR}
            headers:
              - { name: user-agent, values: [inferadb-probe] }
