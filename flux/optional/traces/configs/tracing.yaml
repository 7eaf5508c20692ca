apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyProxy
metadata:
  name: public
  namespace: envoy-gateway-system
spec:
  telemetry:
    tracing:
      samplingRate: 1 # percent
      provider:
        type: OpenTelemetry
        # Not `backendRefs`: the gateway would be invalid until Tempo's Service exists.
        host: tempo.monitoring.svc.cluster.local
        port: 4317
