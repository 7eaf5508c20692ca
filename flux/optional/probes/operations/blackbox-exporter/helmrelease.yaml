apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: blackbox-exporter
  namespace: monitoring
  annotations:
    waive.inferadb.com/chart-value: the chart copies `config` into a ConfigMap, and has no default for `nameOverride`
spec:
  interval: 1h
  timeout: 10m
  releaseName: blackbox-exporter
  chartRef:
    kind: OCIRepository
    name: blackbox-exporter
    namespace: flux-system
  install:
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    nameOverride: blackbox-exporter
    priorityClassName: infrastructure
    resources:
      requests: { cpu: 10m, memory: 24Mi }
      limits: { memory: 128Mi }
    podSecurityContext:
      seccompProfile: { type: RuntimeDefault }
    config:
      modules:
        # An app, as its clients reach it.
        app:
          prober: http
          timeout: 5s
          http:
            preferred_ip_protocol: ip4
            follow_redirects: false
        # An app in this cluster. The certificate for the name of the gateway's Service is self-signed.
        gateway:
          prober: http
          timeout: 5s
          http:
            preferred_ip_protocol: ip4
            follow_redirects: false
            tls_config:
              insecure_skip_verify: true
        # The same through an app's own route, which can ask for a login.
        route:
          prober: http
          timeout: 5s
          http:
            preferred_ip_protocol: ip4
            follow_redirects: false
            valid_status_codes: [200, 201, 202, 203, 204, 205, 206, 301, 302, 303, 307, 308, 401, 403]
            headers:
              User-Agent: inferadb-probe
            tls_config:
              insecure_skip_verify: true
