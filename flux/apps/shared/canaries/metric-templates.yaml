# Canary pods are named TARGET-HASH-SUFFIX. Primary pods, TARGET-primary-HASH-SUFFIX, do not match the patterns below.
# Each query returns 0 without traffic. It returns nothing if Prometheus cannot see the canary, which Flagger counts as a failed
# check. As the gateway sees them: 5xx responses, resets and timeouts. It needs the EnvoyProxy's `enablePerEndpointStats`.
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata:
  name: error-percentage
  namespace: inferadb
spec:
  provider:
    type: prometheus
    address: http://prometheus-operated.monitoring:9090
  query: |
    100 * sum(
      label_replace(
        increase(envoy_cluster_endpoint_rq_error{envoy_cluster_name=~"httproute/{{ namespace }}/{{ target }}/.+"}[{{ interval }}]),
        "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
      )
      and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
    )
    /
    clamp_min(sum(
      label_replace(
        increase(envoy_cluster_endpoint_rq_total{envoy_cluster_name=~"httproute/{{ namespace }}/{{ target }}/.+"}[{{ interval }}]),
        "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
      )
      and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
    ), 1)
---
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata:
  name: restarts
  namespace: inferadb
spec:
  provider:
    type: prometheus
    address: http://prometheus-operated.monitoring:9090
  query: |
    sum(increase(kube_pod_container_status_restarts_total{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}[{{ interval }}]))
---
# The 99th percentile of the route at the gateway, in milliseconds. The engine's own summary omits failed checks and several
# endpoints. Envoy has no histogram for each pod, so this includes the requests to the primary.
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata:
  name: engine-latency
  namespace: inferadb
spec:
  provider:
    type: prometheus
    address: http://prometheus-operated.monitoring:9090
  query: |
    (
      histogram_quantile(0.99, sum by (le) (
        rate(envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"httproute/{{ namespace }}/{{ target }}/.+"}[{{ interval }}])
      )) >= 0
      or vector(0)
    )
    and on () (
      label_replace(
        envoy_cluster_endpoint_rq_total{envoy_cluster_name=~"httproute/{{ namespace }}/{{ target }}/.+"},
        "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
      )
      and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
    )
