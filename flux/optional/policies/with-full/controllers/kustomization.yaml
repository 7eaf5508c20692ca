# Keeps Kyverno's webhooks available while a node is drained or a zone is down.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: kyverno
        namespace: kyverno
      spec:
        values:
          admissionController:
            replicas: 3
            container:
              resources:
                requests:
                  cpu: 100m
                  memory: 256Mi
            podDisruptionBudget:
              enabled: true
              minAvailable: 2
              unhealthyPodEvictionPolicy: AlwaysAllow
            # Not required: staging has only two nodes for these pods.
            topologySpreadConstraints:
              - topologyKey: topology.kubernetes.io/zone
                maxSkew: 1
                whenUnsatisfiable: ScheduleAnyway
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: admission-controller
              - topologyKey: kubernetes.io/hostname
                maxSkew: 1
                whenUnsatisfiable: ScheduleAnyway
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/component: admission-controller
