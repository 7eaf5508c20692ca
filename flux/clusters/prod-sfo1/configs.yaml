# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# The resources that need the controllers.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: configs
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
spec:
  path: ./flux/infrastructure/production/configs
  components:
    - ../../../homes/aws/configs
    - ../../../optional/monitoring/configs
    - ../../../optional/logs/configs
    - ../../../optional/traces/configs
    - ../../../optional/policies/configs
    - ../../../optional/scans/configs
    - ../../../optional/rate-limits/configs
    - ../../../optional/tailscale/configs
    - ../../../optional/foundationdb/configs
    - ../../../optional/inferadb/configs
    - ../../../optional/letsencrypt-production/configs
    - ../../../optional/signatures/configs
    - ../../../optional/policies/with-monitoring/configs
    - ../../../optional/policies/with-full/configs
    - ../../../optional/foundationdb/with-cloud/configs
    - ../../../optional/alerts/with-slack/configs
    - ../../../optional/signatures/with-inferadb/configs
    - ../../../optional/dashboards/with-production/with-tailscale/configs
    - ../../../homes/aws/with-full/configs
    - ../../../homes/aws/with-domain/configs
    - ../../../clouds/aws/workloads
  sourceRef: { kind: GitRepository, name: flux-system }
  dependsOn:
    - name: controllers
  interval: 1h
  retryInterval: 1m
  timeout: 5m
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
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      current: has(status.revision) || has(status.notAfter)
    # An outage of the secret store must not stop deployments. An alert reports it.
    - apiVersion: external-secrets.io/v1
      kind: ClusterSecretStore
      current: "true"
    # The metrics of other regions must not block the database.
    - apiVersion: fluxcd.controlplane.io/v1
      kind: ResourceSet
      current: "true"
    # Only wait for the first copy: the Secret stays when a refresh fails.
    - apiVersion: external-secrets.io/v1
      kind: ExternalSecret
      current: has(status.syncedResourceVersion) || status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    # Each Certificate waits for its own issuer, and stays valid while that is down.
    - apiVersion: cert-manager.io/v1
      kind: ClusterIssuer
      current: "true"
    # Only wait for the first proxy. Without one, this condition does not change after the Gateway's creation.
    - apiVersion: gateway.networking.k8s.io/v1
      kind: Gateway
      current: >-
        status.conditions.exists(c, c.type == 'Programmed' && (c.status == 'True' ||
        timestamp(c.lastTransitionTime) > timestamp(metadata.creationTimestamp) + duration('2m')))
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
      # The name of the load balancer in a cluster without a domain. It is not in Git, because the cloud chooses it.
      - kind: ConfigMap
        name: cluster-address
        optional: true
      # Settings that must not be in Git, which `operations` reads from the secret store. Until then, defaults apply.
      - kind: Secret
        name: cluster-secrets
        optional: true
