# What `CanaryFailed` and `VolumeBackupOld` read. A patch replaces a whole list, so both share this one. kube-state-metrics ignores a
# kind that the cluster lacks.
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
          - apiGroups: [k8up.io]
            resources: [snapshots]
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
              - groupVersionKind: { group: k8up.io, version: v1, kind: Snapshot }
                metricNamePrefix: kube_volume_backup
                labelsFromPath:
                  name: [metadata, name]
                  namespace: [metadata, namespace]
                  path: [spec, paths, "0"]
                metrics:
                  - name: time
                    help: Time at which the backup of a claim has started.
                    each:
                      type: Gauge
                      gauge:
                        path: [spec, date]
