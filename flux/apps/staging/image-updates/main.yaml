# Commits the newest build of each main branch to staging.
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata:
  name: engine-main
  namespace: flux-system
  labels:
    inferadb.com/channel: main
spec:
  imageRepositoryRef:
    name: engine
  filterTags:
    pattern: ^main-[0-9a-f]{7,40}-(?P<time>[0-9]+)$
    extract: $time
  policy:
    numerical:
      order: asc
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata:
  name: control-main
  namespace: flux-system
  labels:
    inferadb.com/channel: main
spec:
  imageRepositoryRef:
    name: control
  filterTags:
    pattern: ^main-[0-9a-f]{7,40}-(?P<time>[0-9]+)$
    extract: $time
  policy:
    numerical:
      order: asc
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata:
  name: dashboard-main
  namespace: flux-system
  labels:
    inferadb.com/channel: main
spec:
  imageRepositoryRef:
    name: dashboard
  filterTags:
    pattern: ^main-[0-9a-f]{7,40}-(?P<time>[0-9]+)$
    extract: $time
  policy:
    numerical:
      order: asc
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImageUpdateAutomation
metadata:
  name: main
  namespace: flux-system
spec:
  interval: 10m
  sourceRef:
    kind: GitRepository
    name: flux-system
  policySelector:
    matchLabels:
      inferadb.com/channel: main
      inferadb.com/pushed-by: ${CLUSTER_NAME}
  update:
    path: ./flux/apps/staging
    strategy: Setters
  git:
    checkout:
      ref:
        branch: main
    commit:
      author:
        name: fluxbot
        email: flux@inferadb.com
      messageTemplate: |
        Update the images of staging

        {{ range .Changed.Changes }}{{ .Setter }}: {{ .OldValue }} -> {{ .NewValue }}
        {{ end }}
    push:
      branch: main
