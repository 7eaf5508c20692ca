apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    alertmanager:
      podDisruptionBudget:
        enabled: true
      alertmanagerSpec:
        replicas: 2 # they share silences, which are lost if both stop
        podAntiAffinityTopologyKey: topology.kubernetes.io/zone
