# The Kustomizations of every cluster. Unlike a base, a component can read the settings of the cluster that includes it.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - sources.yaml
  - infrastructure.yaml
  - operations.yaml
# kustomize replaces these values, not Flux: Flux substitutes from the ConfigMap in the cluster, so a commit that adds a setting
# and uses it here could never be applied.
replacements:
  - source:
      kind: ConfigMap
      name: cluster-settings
      fieldPath: data.PROFILE
    targets: # flux/infrastructure/PROFILE/…, flux/database/PROFILE, flux/apps/PROFILE
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          name: controllers|configs|operations|database|apps
        fieldPaths:
          - spec.path
        options:
          delimiter: /
          index: 3
  - source:
      kind: ConfigMap
      name: cluster-settings
      fieldPath: data.DATABASE_ROLE
    targets: # ../roles/DATABASE_ROLE
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          name: database|apps
        fieldPaths:
          - spec.components.0
        options:
          delimiter: /
          index: 2
  - source:
      kind: ConfigMap
      name: cluster-settings
      fieldPath: data.FDB_REDUNDANCY_MODE
    targets: # ../modes/FDB_REDUNDANCY_MODE
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          name: database
        fieldPaths:
          - spec.components.1
        options:
          delimiter: /
          index: 2
  - source:
      kind: ConfigMap
      name: cluster-settings
      fieldPath: data.PROVIDER_TYPE
    targets: # …/clouds/PROVIDER_TYPE/…
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          name: controllers|configs
        fieldPaths:
          - spec.components.0
        options:
          delimiter: /
          index: 4
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          name: apps
        fieldPaths:
          - spec.components.1
        options:
          delimiter: /
          index: 3
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          name: database
        fieldPaths:
          - spec.components.2
        options:
          delimiter: /
          index: 3
  - source:
      kind: FluxInstance
      name: flux
      fieldPath: spec.sync.kind
    targets:
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
        fieldPaths:
          - spec.sourceRef.kind
  - source:
      kind: ConfigMap
      name: cluster-settings
      fieldPath: data.DATABASE_ROLE
    targets: # inferadb.com/absent-in=DATABASE_ROLE, in the apps with `database: true`
      - select:
          group: kustomize.toolkit.fluxcd.io
          kind: Kustomization
          labelSelector: inferadb.com/database-client=true
        fieldPaths:
          - spec.patches.1.target.annotationSelector
        options:
          delimiter: "="
          index: 1
