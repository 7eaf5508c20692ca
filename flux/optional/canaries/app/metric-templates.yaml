# Canary pods are named TARGET-HASH-SUFFIX. Primary pods, TARGET-primary-HASH-SUFFIX, do not match the patterns below.
#
# The requests to the new pods that got 5xx or no answer. Up to two can still be open, and do not count. So an app without clients
# is judged by its readiness probe. Without the gateway's metrics there is no result, which Flagger counts as a failed check.
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata:
  name: error-percentage
  namespace: ${APP}
spec:
  provider:
    type: prometheus
    address: http://prometheus-operated.monitoring:9090
  query: |
    100 * (
      (
        sum(
          label_replace(
            envoy_cluster_endpoint_rq_total{namespace!~"${APP_NAMES}"}
            - envoy_cluster_endpoint_rq_total{namespace!~"${APP_NAMES}"} offset {{ interval }} >= 0
            or envoy_cluster_endpoint_rq_total{namespace!~"${APP_NAMES}"},
            "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
          )
          and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
        )
        - sum(
          label_replace(
            envoy_cluster_endpoint_rq_success{namespace!~"${APP_NAMES}"}
            - envoy_cluster_endpoint_rq_success{namespace!~"${APP_NAMES}"} offset {{ interval }} >= 0
            or envoy_cluster_endpoint_rq_success{namespace!~"${APP_NAMES}"},
            "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
          )
          and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
        )
      ) > 2
    ) / (
        sum(
          label_replace(
            envoy_cluster_endpoint_rq_total{namespace!~"${APP_NAMES}"}
            - envoy_cluster_endpoint_rq_total{namespace!~"${APP_NAMES}"} offset {{ interval }} >= 0
            or envoy_cluster_endpoint_rq_total{namespace!~"${APP_NAMES}"},
            "pod_ip", "$1", "envoy_endpoint_address", "(.+):[0-9]+"
          )
          and on (pod_ip) kube_pod_info{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}
        )
    )
    or 0 * count(up{job="envoy-gateway-system/envoy-public", namespace!~"${APP_NAMES}"} == 1)
---
apiVersion: flagger.app/v1beta1
kind: MetricTemplate
metadata:
  name: restarts
  namespace: ${APP}
spec:
  provider:
    type: prometheus
    address: http://prometheus-operated.monitoring:9090
  query: |
    sum(increase(kube_pod_container_status_restarts_total{namespace="{{ namespace }}", pod=~"{{ target }}-[a-z0-9]+-[a-z0-9]+"}[{{ interval }}]))
