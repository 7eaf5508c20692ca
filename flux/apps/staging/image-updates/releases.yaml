# Proposes the highest release for production and dev. A workflow opens a pull request for the branch.
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata:
  name: engine-release
  namespace: flux-system
  labels:
    inferadb.com/channel: release
spec:
  imageRepositoryRef:
    name: engine
  filterTags:
    pattern: ^v(?P<version>[0-9]+\.[0-9]+\.[0-9]+)$
    extract: $version
  policy:
    semver:
      range: ">=1.0.0"
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata:
  name: control-release
  namespace: flux-system
  labels:
    inferadb.com/channel: release
spec:
  imageRepositoryRef:
    name: control
  filterTags:
    pattern: ^v(?P<version>[0-9]+\.[0-9]+\.[0-9]+)$
    extract: $version
  policy:
    semver:
      range: ">=1.0.0"
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImagePolicy
metadata:
  name: dashboard-release
  namespace: flux-system
  labels:
    inferadb.com/channel: release
spec:
  imageRepositoryRef:
    name: dashboard
  filterTags:
    pattern: ^v(?P<version>[0-9]+\.[0-9]+\.[0-9]+)$
    extract: $version
  policy:
    semver:
      range: ">=1.0.0"
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImageUpdateAutomation
metadata:
  name: release
  namespace: flux-system
spec:
  interval: 10m
  sourceRef:
    kind: GitRepository
    name: flux-system
  policySelector:
    matchLabels:
      inferadb.com/channel: release
      inferadb.com/pushed-by: ${CLUSTER_NAME}
  update:
    path: ./flux/apps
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
        Update the images of production

        {{ range .Changed.Changes }}{{ .Setter }}: {{ .OldValue }} -> {{ .NewValue }}
        {{ end }}
    push:
      branch: image-updates
