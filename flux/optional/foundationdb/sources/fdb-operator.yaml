# The chart is only published in Git. Its `crds` are symbolic links, which Flux leaves out, so the second source copies their
# targets.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: fdb-operator-crds
  namespace: flux-system
spec:
  interval: 12h
  timeout: 3m
  url: https://github.com/FoundationDB/fdb-kubernetes-operator
  ref:
    tag: v2.33.0
  ignore: |
    /*
    !/config/
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: fdb-operator
  namespace: flux-system
spec:
  interval: 12h
  timeout: 3m
  url: https://github.com/FoundationDB/fdb-kubernetes-operator
  ref:
    tag: v2.33.0
  ignore: |
    /*
    !/charts/
  include:
    - repository:
        name: fdb-operator-crds
      fromPath: config/crd/bases
      toPath: charts/fdb-operator/crds/bases
