# The relay and the UI of Cilium's chart. In the release `cilium`, they would make the network wait for cert-manager.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: hubble
  namespace: kube-system
spec:
  interval: 1h
  timeout: 10m
  releaseName: hubble
  chartRef:
    kind: OCIRepository
    name: cilium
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
    agent: false
    operator:
      enabled: false
    envoy:
      enabled: false
    tls:
      secretsNamespace:
        create: false # the release `cilium` owns it
    hubble:
      tls:
        auto:
          method: certmanager
          certManagerIssuerRef: { group: cert-manager.io, kind: Issuer, name: hubble }
      relay:
        enabled: true
        priorityClassName: background
        resources:
          requests: { cpu: 5m, memory: 48Mi }
          limits: { memory: 256Mi }
      ui:
        enabled: true
        priorityClassName: background
        backend:
          resources:
            requests: { cpu: 5m, memory: 48Mi }
            limits: { memory: 256Mi }
        frontend:
          resources:
            requests: { cpu: 5m, memory: 16Mi }
            limits: { memory: 64Mi }
