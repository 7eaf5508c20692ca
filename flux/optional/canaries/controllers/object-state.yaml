# What `CanaryFailed` reads.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    kube-state-metrics:
      rbac:
        extraRules:
          - apiGroups: [flagger.app]
            resources: [canaries]
            verbs: [list, watch]
      customResourceState:
        enabled: true
        config:
          spec:
            resources:
              - groupVersionKind: { group: flagger.app, version: v1beta1, kind: Canary }
                metricNamePrefix: kube_canary
                labelsFromPath:
                  name: [metadata, name]
                  namespace: [metadata, namespace]
                metrics:
                  - name: applied_info
                    help: Hash of the pod template that Flagger has last applied.
                    each:
                      type: Info
                      info:
                        labelsFromPath:
                          spec: [status, lastAppliedSpec]
                          phase: [status, phase]
                  - name: promoted_info
                    help: Hash of the pod template that Flagger has last promoted.
                    each:
                      type: Info
                      info:
                        labelsFromPath:
                          spec: [status, lastPromotedSpec]
