# Passes the newest tags to the Kustomization `apps` as variables. Nothing is committed, so staging needs no token that can push
# (docs/architecture-decisions/releases.md).
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata:
  name: image-tags
  namespace: flux-system
spec:
  inputStrategy:
    name: Permute # one set of inputs, without the providers that have found no tag
  inputsFrom:
    - kind: ResourceSetInputProvider
      name: engine
    - kind: ResourceSetInputProvider
      name: control
    - kind: ResourceSetInputProvider
      name: dashboard
  resourcesTemplate: |
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: image-tags
      namespace: flux-system
      labels:
        reconcile.fluxcd.io/watch: Enabled
    data:
      <<- if hasKey inputs "engine" >>
      ENGINE_TAG: << inputs.engine.tag | quote >>
      <<- end >>
      <<- if hasKey inputs "control" >>
      CONTROL_TAG: << inputs.control.tag | quote >>
      <<- end >>
      <<- if hasKey inputs "dashboard" >>
      DASHBOARD_TAG: << inputs.dashboard.tag | quote >>
      <<- end >>
