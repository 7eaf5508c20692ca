# One small replica.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: envoy-gateway
  namespace: envoy-gateway-system
spec:
  values:
    deployment:
      replicas: 1
      envoyGateway:
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
