apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cert-manager
  namespace: cert-manager
spec:
  dependsOn: # the controller exits without the definitions of the Gateway API
    - name: envoy-gateway
      namespace: envoy-gateway-system
  values:
    config:
      gatewayAPI:
        enabled: true
