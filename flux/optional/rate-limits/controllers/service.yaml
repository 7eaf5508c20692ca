# The controller runs the rate limit service.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: envoy-gateway
  namespace: envoy-gateway-system
  annotations:
    waive.inferadb.com/chart-value: the chart copies config.envoyGateway into a ConfigMap, and has no defaults for its rate limit fields
spec:
  values:
    config:
      envoyGateway:
        rateLimit:
          backend:
            type: Redis
            redis:
              url: valkey.envoy-gateway-system.svc:6379
          failClosed: false # without an answer, requests pass
          timeout: 50ms
        provider:
          kubernetes:
            # The controller creates the Deployment `envoy-ratelimit` from these values.
            rateLimitDeployment:
              replicas: 2
              container:
                resources:
                  requests:
                    cpu: 50m
                    memory: 64Mi
                  limits:
                    memory: 256Mi
              pod:
                topologySpreadConstraints:
                  - maxSkew: 1
                    topologyKey: kubernetes.io/hostname
                    whenUnsatisfiable: ScheduleAnyway
                    labelSelector:
                      matchLabels:
                        app.kubernetes.io/name: envoy-ratelimit
              patch:
                type: StrategicMerge
                value:
                  spec:
                    template:
                      spec:
                        priorityClassName: infrastructure # the controller ignores `pod.priorityClassName` here
            rateLimitPDB:
              maxUnavailable: 1
