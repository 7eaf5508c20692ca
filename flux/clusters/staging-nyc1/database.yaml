# Generated from environments/staging.yaml by `flux inferadb init staging`. Do not edit.

# FoundationDB, with its backups and replication.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: database
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
  labels: { inferadb.com/has-role: "true" }
spec:
  path: ./flux/database/staging
  components:
    - ../../optional/tailscale/with-foundationdb/database
    - ../../optional/inferadb/with-full/database
    - ../roles/${DATABASE_ROLE}
    - ../modes/double
    - ../../clouds/aws/workloads
    - ../../homes/aws/with-full/database
  sourceRef: { kind: GitRepository, name: flux-system }
  dependsOn:
    - name: configs
  interval: 1h
  retryInterval: 1m
  timeout: 20m
  prune: true
  # The holder changes these numbers with the pool. They stay in the manifests, or the operator's defaults would resize the database.
  ignore:
    - paths: [/spec/processCounts]
      target: { kind: FoundationDBCluster, labelSelector: inferadb.com/sized-by }
    - paths: [/spec/minAvailable]
      target: { kind: PodDisruptionBudget, labelSelector: inferadb.com/sized-by }
  # Only the database itself: a problem with backups or replication has alerts, and must not block `apps`.
  healthChecks:
    - apiVersion: apps.foundationdb.org/v1beta2
      kind: FoundationDBCluster
      name: inferadb-fdb
      namespace: inferadb
  healthCheckExprs:
    # It has no conditions. Do not wait for `generations.reconciled`: during an upgrade, the operator waits for the clients in
    # `apps`. Once it is configured, do not wait at all: a release that overloads it must be reverted.
    - apiVersion: apps.foundationdb.org/v1beta2
      kind: FoundationDBCluster
      current: status.?configured.orValue(false) || status.?health.?available.orValue(false)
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
