# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# Controllers with their custom resource definitions.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: controllers
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/production/controllers
  components:
    - ../../../homes/aws/controllers
    - ../../../optional/monitoring/controllers
    - ../../../optional/dashboards/controllers
    - ../../../optional/logs/controllers
    - ../../../optional/long-term-metrics/controllers
    - ../../../optional/canaries/controllers
    - ../../../optional/policies/controllers
    - ../../../optional/scans/controllers
    - ../../../optional/rate-limits/controllers
    - ../../../optional/tailscale/controllers
    - ../../../optional/foundationdb/controllers
    - ../../../optional/alerts/controllers
    - ../../../optional/telemetry-buckets/controllers
    - ../../../optional/monitoring/with-production/controllers
    - ../../../optional/monitoring/with-cloud/controllers
    - ../../../optional/monitoring/with-full/controllers
    - ../../../optional/policies/with-cloud/controllers
    - ../../../optional/policies/with-full/controllers
    - ../../../optional/foundationdb/with-production/controllers
    - ../../../optional/foundationdb/with-cloud/controllers
    - ../../../optional/alerts/with-production/controllers
    - ../../../optional/alerts/with-slack/controllers
    - ../../../optional/alerts/with-pagerduty/controllers
    - ../../../optional/alerts/with-heartbeat/controllers
    - ../../../homes/aws/with-long-term-metrics/controllers
    - ../../../homes/aws/with-full/controllers
    - ../../../homes/aws/with-domain/controllers
    - ../../../clouds/aws/controllers
  sourceRef: { kind: GitRepository, name: flux-system }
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
