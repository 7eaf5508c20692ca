# OpenCost estimates with its built-in prices, which are those of Google's us-central1. On Google, it would not start without an
# API key (`NewProvider` in pkg/cloud/provider/provider.go).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: {kind: HelmRelease, name: opencost} # with a target, it need not exist: the trial has none
    patch: |
      apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      metadata:
        name: opencost
        namespace: monitoring
      spec:
        values:
          opencost:
            exporter:
              extraEnv:
                USE_CUSTOM_PROVIDER: "true"
