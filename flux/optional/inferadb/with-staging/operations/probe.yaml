# No client trusts Let's Encrypt's staging CA.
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
          http:
            tls_config:
              insecure_skip_verify: true
