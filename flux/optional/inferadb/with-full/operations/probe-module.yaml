apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: blackbox-exporter
  namespace: monitoring
spec:
  values:
    config:
      modules:
        public:
          prober: http
          timeout: 5s
          http:
            preferred_ip_protocol: ip4
            follow_redirects: false
            fail_if_header_not_matches:
              - { header: inferadb-region, regexp: .+ }
