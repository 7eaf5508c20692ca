# Secrets that are created by hand and not in Git (see README.md). Flux does not apply this file: it tells
# `flux inferadb` that they exist (`vars` in .flux-inferadb.yaml).
apiVersion: v1
kind: Secret
metadata:
  name: sops-age
  namespace: flux-system
---
# External-secrets creates this one. Validation needs its variable. The value is the default of the manifest.
apiVersion: v1
kind: Secret
metadata:
  name: cluster-secrets
  namespace: flux-system
stringData:
  TAILNET_DNS_NAME: unknown.ts.net
---
# On DigitalOcean, the provider writes the token of the cloud's controllers into it.
apiVersion: v1
kind: Secret
metadata:
  name: digitalocean
  namespace: kube-system
---
# FoundationDB's operator writes the cluster file into it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: inferadb-fdb-config
  namespace: inferadb
---
# In staging, Flux Operator asks the registry for the newest builds. Offline there are none, so the default tags apply.
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: engine
  namespace: flux-system
status:
  exportedInputs: []
---
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: control
  namespace: flux-system
status:
  exportedInputs: []
---
apiVersion: fluxcd.controlplane.io/v1
kind: ResourceSetInputProvider
metadata:
  name: dashboard
  namespace: flux-system
status:
  exportedInputs: []
