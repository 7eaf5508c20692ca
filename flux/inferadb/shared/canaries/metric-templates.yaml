# Canary pods are named TARGET-HASH-SUFFIX. Primary pods, TARGET-primary-HASH-SUFFIX, do not match the patterns below.
# Flagger counts a query without a result as a failed check.
#
# Answers below 500, of the requests that the gateway has started. It has no result below 25 requests. Unlike `increase`, the
# subtraction counts the first sample of a new pod. It needs the EnvoyProxy's `enablePerEndpointStats`.
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata:
  name: success-percentage
  namespace: inferadb
spec:
  provider:
    type: prometheus
    address: http://prometheus-operated.monitoring:9090
  query: |
    100 * sum(
      label_replace(
        envoy_cluster_endpoint_rq_success - envoy_cluster_endpoint_rq_success offset {{ interval }} >= 0
        or envoy_cluster_endpoint_rq_success,
        "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
      )
      and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
    )
    /
    (sum(
      label_replace(
        envoy_cluster_endpoint_rq_total - envoy_cluster_endpoint_rq_total offset {{ interval }} >= 0
        or envoy_cluster_endpoint_rq_total,
        "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
      )
      and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
    ) >= 25)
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
# endpoints. Envoy has no histogram for each pod, so this includes the requests to the primary. It is 0 if the primary was
# too slow before the release, which may be the fix. The probe measures the new pods alone.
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
      unless last_over_time((
        histogram_quantile(0.99, sum by (le) (
          rate(envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"httproute/{{ namespace }}/{{ target }}/.+"}[{{ interval }}])
        ))
        and on () kube_deployment_spec_replicas{namespace="{{ namespace }}", deployment="{{ target }}"} == 0
      )[1h:30s]) > 200
      or vector(0)
    )
    and on () (
      label_replace(
        envoy_cluster_endpoint_rq_total,
        "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
      )
      and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
    )
