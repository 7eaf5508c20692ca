# One small replica.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: envoy-gateway
  namespace: envoy-gateway-system
spec:
  values:
    config:
      envoyGateway:
        provider:
          kubernetes:
            rateLimitDeployment:
              replicas: 1
              container:
                resources:
                  requests:
                    cpu: 10m
                    memory: 32Mi
