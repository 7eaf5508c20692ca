apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: public
spec:
  controllerName: gateway.envoyproxy.io/gatewayclass-controller
  parametersRef:
    group: gateway.envoyproxy.io
    kind: EnvoyProxy
    name: public
    namespace: envoy-gateway-system
---
# The controller creates the Deployment, Service and PodDisruptionBudget `envoy-public` from this. The node ports are fixed, so
# the class can only have one Gateway.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyProxy
metadata:
  name: public
  namespace: envoy-gateway-system
spec:
  # Envoy's default buckets go from 100 to 250 ms, and the latency SLO needs 200.
  # If no pod of a service is ready, Envoy's panic mode would send requests to all its pods, also behind a closed region gate. Unlike
  # a BackendTrafficPolicy, the runtime value covers every route.
  bootstrap:
    type: Merge
    value: |
      stats_config:
        histogram_bucket_settings:
          - match: { suffix: upstream_rq_time }
            buckets: [1, 2.5, 5, 10, 25, 50, 100, 200, 500, 1000, 2500, 10000, 60000]
      layered_runtime:
        layers:
          - name: readiness
            static_layer: { upstream.healthy_panic_threshold: 0 }
  telemetry:
    metrics:
      enablePerEndpointStats: true # Flagger judges canary pods by them
  shutdown:
    minDrainDuration: 10s # until every node has stopped sending new connections to the pod
    drainTimeout: 30s # the load balancer's deregistration delay
  provider:
    type: Kubernetes
    kubernetes:
      envoyService:
        name: envoy-public
        type: NodePort
        externalTrafficPolicy: Cluster # every worker is a healthy target, with or without a proxy
        patch:
          type: StrategicMerge
          value:
            spec:
              ports:
                # With the controller's names: until the certificate exists, this adds the second port.
                - { name: http-80, port: 80, nodePort: 30080 }
                - { name: https-443, port: 443, nodePort: 30443 }
      envoyPDB:
        name: envoy-public
        maxUnavailable: 1
      envoyDeployment:
        name: envoy-public
        replicas: 2
        strategy:
          type: RollingUpdate
          rollingUpdate:
            maxSurge: 1
            maxUnavailable: 0
        container:
          resources:
            requests:
              cpu: 250m
              memory: 256Mi
            limits:
              memory: 1Gi
        # No tolerations: proxies stay off Spot Instances and database nodes.
        pod:
          priorityClassName: infrastructure
          securityContext:
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          topologySpreadConstraints:
            - maxSkew: 1
              topologyKey: topology.kubernetes.io/zone
              whenUnsatisfiable: ScheduleAnyway
              matchLabelKeys: [pod-template-hash]
              labelSelector:
                matchLabels:
                  gateway.envoyproxy.io/owning-gateway-name: public
            - maxSkew: 1
              topologyKey: kubernetes.io/hostname
              whenUnsatisfiable: ScheduleAnyway
              matchLabelKeys: [pod-template-hash]
              labelSelector:
                matchLabels:
                  gateway.envoyproxy.io/owning-gateway-name: public
        patch:
          type: StrategicMerge
          value:
            spec:
              template:
                spec:
                  containers:
                    - name: envoy
                      readinessProbe: # by default, one answer that takes a second removes the proxy
                        timeoutSeconds: 3
                        failureThreshold: 3
                    - name: shutdown-manager
                      resources:
                        limits:
                          memory: 256Mi # its preStop hook starts a second process
