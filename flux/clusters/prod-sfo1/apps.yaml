# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# InferaDB's services.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: apps
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # pruning it would delete everything it applies
  labels: { inferadb.com/has-role: "true" }
spec:
  path: ./flux/inferadb/production
  components:
    - ../roles/${DATABASE_ROLE}
    - ../../clouds/aws/workloads
  sourceRef: { kind: GitRepository, name: flux-system }
  dependsOn:
    - name: database
  interval: 5m # Flagger starts a canary after Flux has found the change healthy, so only the next run sees it fail
  retryInterval: 1m
  timeout: 20m # a canary release takes about ten minutes
  prune: true
  wait: true
  healthCheckExprs:
    # A Canary stays `Failed` after the change is reverted. It then has the promoted template again.
    - apiVersion: flagger.app/v1beta1
      kind: Canary
      current: >-
        status.phase in ['Initialized', 'Succeeded'] ||
        status.phase == 'Failed' && status.?lastAppliedSpec.orValue('new') == status.?lastPromotedSpec.orValue('none')
      failed: >-
        status.phase == 'Failed' && status.?lastAppliedSpec.orValue('new') != status.?lastPromotedSpec.orValue('none')
    # If staging cannot list the tags of a registry, it keeps the images that it has.
    - apiVersion: fluxcd.controlplane.io/v1
      kind: ResourceSetInputProvider
      current: "true"
    - apiVersion: fluxcd.controlplane.io/v1
      kind: ResourceSet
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
      # The name of the load balancer in a cluster without a domain. It is not in Git, because the cloud chooses it.
      - kind: ConfigMap
        name: cluster-address
        optional: true
      # The newest builds, only in staging: flux/inferadb/staging/image-updates
      - kind: ConfigMap
        name: image-tags
        optional: true
