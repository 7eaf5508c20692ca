apiVersion: image.toolkit.fluxcd.io/v1
kind: ImageRepository
metadata:
  name: engine
  namespace: flux-system
spec:
  image: ghcr.io/inferadb/engine
  interval: 5m
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImageRepository
metadata:
  name: control
  namespace: flux-system
spec:
  image: ghcr.io/inferadb/control
  interval: 5m
---
apiVersion: image.toolkit.fluxcd.io/v1
kind: ImageRepository
metadata:
  name: dashboard
  namespace: flux-system
spec:
  image: ghcr.io/inferadb/dashboard
  interval: 5m
