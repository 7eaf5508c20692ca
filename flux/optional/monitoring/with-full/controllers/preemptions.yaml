# What `SpotNodeInterrupted` reads.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    kube-state-metrics:
      metricAnnotationsAllowList:
        - nodes=[inferadb.com/preempted]
