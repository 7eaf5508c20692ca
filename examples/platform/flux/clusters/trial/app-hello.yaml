# The namespace of the app, and what else the platform gives the app.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: platform-hello
  namespace: flux-system
spec:
  path: ./flux/infrastructure/app
  components:
    - ../../optional/hosts/app
    - ../../optional/health-check/app
    - ../../optional/hosts/with-monitoring/app
    - ../../optional/health-check/with-monitoring/app
  sourceRef: { kind: GitRepository, name: release }
  dependsOn: [{ name: configs }]
  interval: 1h
  retryInterval: 1m
  timeout: 5m
  prune: true
  wait: true
  healthCheckExprs:
    - apiVersion: external-secrets.io/v1
      kind: ClusterSecretStore
      current: "true"
    # Only wait for the first copy: the Secret stays when a refresh fails.
    - apiVersion: external-secrets.io/v1
      kind: ExternalSecret
      current: has(status.syncedResourceVersion) || status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
    # If the tags of a registry cannot be listed, an app with `follows` keeps the version that it has.
    - apiVersion: fluxcd.controlplane.io/v1
      kind: ResourceSetInputProvider
      current: "true"
  postBuild:
    substitute:
      APP: hello
      APP_ACCESS: tenant
      APP_POD_SECURITY: baseline
      APP_CPU: "4"
      APP_MEMORY: 8Gi
      APP_STORAGE: 100Gi
      APP_PODS: "40"
      APP_CONTAINER_MEMORY: 2Gi
      APP_HOST_LISTENERS: "[{\"name\":\"public\",\"sectionName\":\"hello.example.com\"}]"
      APP_AVAILABILITY: "99.5"
      APP_LATENCY_MS: "1000"
      APP_LISTENERS: "[{\"name\":\"public\",\"sectionName\":\"hello.example.com\"},{\"name\":\"public\",\"sectionName\":\"health-check\"}]"
      APP_HOST: hello.example.com
      APP_HEALTH: "/"
      APP_SERVICE: hello
      APP_PORT: "80"
    substituteFrom:
      - kind: ConfigMap
        name: cluster-settings
      - kind: ConfigMap
        name: cluster-state
---
# The manifests of the app. Nothing depends on it.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: app-hello
  namespace: flux-system
spec:
  path: ./apps/trial/hello
  sourceRef: { kind: GitRepository, name: flux-system }
  dependsOn: [{ name: platform-hello }]
  serviceAccountName: app-hello
  targetNamespace: hello
  interval: 5m # Flagger starts a canary after Flux has found the change healthy, so only the next run sees it fail
  retryInterval: 1m
  timeout: 15m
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
    # A claim is `Pending` until a pod uses it, and a standby has no pods of an app with the database.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      current: "true"
    # The operator repairs a lost instance by itself.
    - apiVersion: postgresql.cnpg.io/v1
      kind: Cluster
      current: status.?readyInstances.orValue(0) > 0
---
# The certificate of one host. Nothing depends on it. The listener of the host is part of the Gateway, and so in configs.yaml.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: platform-hello.e03c963b
  namespace: flux-system
  annotations:
    inferadb.com/wait: disabled
    inferadb.com/external-host: hello.example.com
spec:
  path: ./flux/infrastructure/host
  components:
    - ../../optional/http-challenge/host
    - ../../optional/health-check/with-monitoring/with-cloud/with-first-host/host
  sourceRef: { kind: GitRepository, name: release }
  dependsOn:
    - name: configs
  interval: 1h
  retryInterval: 1m
  timeout: 10m # for the DNS challenge of a new certificate
  prune: true
  wait: true
  healthCheckExprs:
    # Only wait for the first certificate. A failing renewal has an alert, and must not block `apply`.
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      current: has(status.revision) || has(status.notAfter)
  postBuild:
    substitute:
      LISTENER: hello.example.com
      DNS_NAMES: "[\"hello.example.com\"]"
      ISSUER: http-challenge
      APP: hello
      APP_HOST: hello.example.com
