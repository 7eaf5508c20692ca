# Generated from environments/production.yaml by `flux inferadb init production`. Do not edit.

# Flux as flux-operator installs it, and the directory that it syncs.
apiVersion: fluxcd.controlplane.io/v1
kind: FluxInstance
metadata:
  name: flux
  namespace: flux-system
  annotations:
    fluxcd.controlplane.io/reconcileEvery: 1h
    fluxcd.controlplane.io/reconcileTimeout: 5m
    kustomize.toolkit.fluxcd.io/prune: disabled # or Flux could uninstall itself
spec:
  distribution:
    # Without `artifact`, the operator uses the manifests in its own image.
    version: 2.9.5
    registry: ghcr.io/fluxcd
  components:
    - source-controller
    - kustomize-controller
    - helm-controller
    - notification-controller
  cluster:
    type: kubernetes
    size: small
    networkPolicy: false # its policies allow all egress; ours is in infrastructure/base/controllers/network-policies
  kustomize:
    patches:
      - target:
          kind: Deployment
          name: kustomize-controller
        # Without the feature gate, a fix waits until the health checks of the broken revision time out.
        # A commit waits for one retry at each of the four dependencies of `apps`. The size `small` retries every 10 seconds.
        patch: |
          - op: add
            path: /spec/template/spec/containers/0/args/-
            value: --feature-gates=CancelHealthCheckOnNewRevision=true
          - op: add
            path: /spec/template/spec/containers/0/args/-
            value: --requeue-dependency=5s
      - target:
          kind: Deployment
          name: helm-controller
        # It installs five charts at a time, and several have megabytes of definitions. The size `small` allows 512Mi.
        # Without the feature gate, a corrected release waits until the broken one times out.
        patch: |
          - op: add
            path: /spec/template/spec/containers/0/args/-
            value: --feature-gates=CancelHealthCheckOnNewRevision=true
          - op: add
            path: /spec/template/spec/containers/0/resources/limits/memory
            value: 1Gi
      - target:
          kind: Deployment
          name: source-controller
        # A new pod starts with the last artifacts, if the Deployment artifact-copy has saved them.
        patch: |
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: source-controller
          spec:
            template:
              spec:
                initContainers:
                  - name: restore-artifact
                    image: fluxcd/source-controller # the operator adds its registry and version
                    workingDir: /data
                    command: [sh, -c]
                    args:
                      - |
                        for first in ../artifact-copy/*.tar.gz.0; do
                          path=./$(basename "$first" .0 | sed 's|_|/|g; s|--|:|')
                          mkdir -p "$(dirname "$path")" && cat ../artifact-copy/"$(basename "$first" .0)".* >"$path" || true
                        done
                    resources:
                      requests: { cpu: 5m, memory: 8Mi }
                      limits: { memory: 64Mi }
                    securityContext:
                      allowPrivilegeEscalation: false
                      readOnlyRootFilesystem: true
                      runAsNonRoot: true
                      capabilities: { drop: [ALL] }
                      seccompProfile: { type: RuntimeDefault }
                    volumeMounts:
                      - { name: data, mountPath: /data }
                      - { name: artifact-copy, mountPath: /artifact-copy, readOnly: true }
                volumes:
                  - { name: data, emptyDir: {} }
                  - name: artifact-copy
                    projected:
                      sources:
                        - configMap: { name: artifact-copy-0, optional: true }
                        - configMap: { name: artifact-copy-1, optional: true }
                        - configMap: { name: artifact-copy-2, optional: true }
                        - configMap: { name: artifact-copy-3, optional: true }
                        - configMap: { name: artifact-copy-4, optional: true }
                        - configMap: { name: artifact-copy-5, optional: true }
                        - configMap: { name: artifact-copy-6, optional: true }
                        - configMap: { name: artifact-copy-7, optional: true }
                        - configMap: { name: release-copy-0, optional: true }
                        - configMap: { name: release-copy-1, optional: true }
                        - configMap: { name: release-copy-2, optional: true }
                        - configMap: { name: release-copy-3, optional: true }
                        - configMap: { name: release-copy-4, optional: true }
                        - configMap: { name: release-copy-5, optional: true }
                        - configMap: { name: release-copy-6, optional: true }
                        - configMap: { name: release-copy-7, optional: true }
      - target:
          kind: Deployment
        # Flux is an admin, and root on a worker must not get its tokens.
        patch: |
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: all
          spec:
            template:
              spec:
                nodeSelector:
                  node-role.kubernetes.io/control-plane: ""
                tolerations:
                  - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      # This folder deploys with `terraform apply`, which moves that source.
      - patch: |
          - op: add
            path: /spec/sourceRef/name
            value: revision
        target:
          kind: Kustomization
          name: flux-system
      # Only the Kustomizations with a role or with `follows` get variables.
      - patch: |
          - op: add
            path: /spec/postBuild
            value:
              substituteFrom:
              - kind: ConfigMap
                name: cluster-state
              substituteStrategy: Always
          - op: add
            path: /spec/patches
            value:
            - patch: |
                apiVersion: v1
                kind: Any
                metadata:
                  annotations:
                    kustomize.toolkit.fluxcd.io/substitute: disabled
                  name: any
              target:
                labelSelector: '!inferadb.com/has-role,!inferadb.com/follower'
        target:
          kind: Kustomization
          name: flux-system
      # The root needs a ConfigMap of its child.
      - patch: |
          apiVersion: v1
          kind: Any
          metadata:
            annotations:
              waive.inferadb.com/order: '`bootstrap` creates the first cluster-state'
            name: any
        target:
          kind: Kustomization
          name: flux-system
  sync:
    kind: GitRepository
    url: https://github.com/inferadb/deploy.git
    ref: refs/heads/main
    path: flux/clusters/prod-nyc1
    pullSecret: flux-system
