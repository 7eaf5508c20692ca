# The series, rules and alerts of an app always have the app's namespace. So none can pass for those of another app.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    prometheus:
      prometheusSpec:
        # A pod with runaway labels then fails its own scrape, instead of exhausting Prometheus' memory. The limit holds for every
        # target, so it leaves room for the API server and kube-state-metrics.
        enforcedSampleLimit: 200000
        enforcedNamespaceLabel: namespace
        excludedFromEnforcement:
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: alloy }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: cert-manager }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: cluster-autoscaler }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: ebs-csi-driver }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: envoy-gateway-system }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: external-secrets }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: fdb-dr }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: flagger-system }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: flux-system }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: inferadb }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: kube-system }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: kubelet-serving-cert-approver }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: kyverno }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: metrics-server }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: monitoring }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: node-exporter }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: node-termination-handler }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: pod-identity-webhook }
          - { group: monitoring.coreos.com, resource: podmonitors, namespace: trivy-system }
          - { group: monitoring.coreos.com, resource: probes, namespace: monitoring }
          - { group: monitoring.coreos.com, resource: prometheusrules, namespace: envoy-gateway-system }
          - { group: monitoring.coreos.com, resource: prometheusrules, namespace: fdb-dr }
          - { group: monitoring.coreos.com, resource: prometheusrules, namespace: inferadb }
          - { group: monitoring.coreos.com, resource: prometheusrules, namespace: monitoring }
          - { group: monitoring.coreos.com, resource: prometheusrules, namespace: tailscale }
          - { group: monitoring.coreos.com, resource: prometheusrules, namespace: trivy-system }
          - { group: monitoring.coreos.com, resource: servicemonitors, namespace: monitoring }
