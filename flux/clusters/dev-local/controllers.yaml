# Generated from environments/dev.yaml by `flux inferadb init dev`. Do not edit.

# Controllers with their custom resource definitions.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: controllers
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/dev/controllers
  components:
    - ../../../optional/monitoring/controllers
    - ../../../optional/policies/controllers
    - ../../../optional/rate-limits/controllers
    - ../../../optional/foundationdb/controllers
    - ../../../optional/monitoring/with-dev/controllers
    - ../../../optional/rate-limits/with-dev/controllers
    - ../../../optional/foundationdb/with-dev/controllers
    - ../../../optional/secret-store/with-dev/controllers
    - ../../../clouds/docker/controllers
  sourceRef: { kind: OCIRepository, name: flux-system }
  dependsOn:
    - name: sources
  interval: 1h
  retryInterval: 1m
  timeout: 15m
  prune: true
  wait: true
  healthCheckExprs:
    # What is already installed must not block the commit that repairs it. Alerts and `status` report it instead.
    - apiVersion: helm.toolkit.fluxcd.io/v2
      kind: HelmRelease
      current: >-
        status.conditions.exists(c, c.type == 'Ready' && (c.status == 'True' ||
        c.status == 'False' && status.?history.orValue([]).exists(h, h.status in ['deployed', 'superseded'])))
    # This reason stays when pods fail after their rollout.
    - apiVersion: apps/v1
      kind: Deployment
      current: status.conditions.exists(c, c.reason == 'NewReplicaSetAvailable')
    # A node that is down keeps its pod unready.
    - apiVersion: apps/v1
      kind: DaemonSet
      current: status.numberReady > 0 || status.desiredNumberScheduled == 0
    # Each release waits for its own chart.
    - apiVersion: source.toolkit.fluxcd.io/v1
      kind: OCIRepository
      current: "true"
    - apiVersion: source.toolkit.fluxcd.io/v1
      kind: HelmRepository
      current: "true"
  decryption:
    provider: sops
    secretRef:
      name: sops-age
  postBuild:
    substituteFrom:
      - kind: ConfigMap
        name: cluster-settings
      - kind: ConfigMap
        name: cluster-state
