# The app cannot read the platform's secret store, so flux-operator copies the Secret.
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSet
metadata:
  name: registry-${APP}
  namespace: flux-system
spec:
  resources:
    - apiVersion: v1
      kind: Secret
      metadata:
        name: registry
        namespace: ${APP}
        annotations:
          fluxcd.controlplane.io/copyFrom: flux-system/registry
      type: kubernetes.io/dockerconfigjson
