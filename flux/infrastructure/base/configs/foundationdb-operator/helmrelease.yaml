apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: fdb-operator
  namespace: inferadb
spec:
  interval: 1h
  timeout: 10m
  releaseName: fdb-operator
  chart:
    spec:
      chart: charts/fdb-operator
      version: 0.3.0
      reconcileStrategy: Revision # releases of the operator do not always change the chart's version
      sourceRef:
        kind: GitRepository
        name: fdb-operator
        namespace: flux-system
  install:
    crds: CreateReplace
    disableWait: true # `database` waits for the result, and missing backup credentials must not block it
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  upgrade:
    crds: CreateReplace
    disableWait: true
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    image:
      repository: docker.io/foundationdb/fdb-kubernetes-operator
      tag: v2.33.0
    # Client binaries, one entry for each minor version that a cluster runs or is upgraded to.
    initContainers:
      "7.3":
        image:
          repository: docker.io/foundationdb/fdb-kubernetes-monitor
          tag: 7.3.79
    serviceAccount:
      name: fdb-operator
    priorityClassName: infrastructure
    securityContext:
      runAsNonRoot: true
      seccompProfile:
        type: RuntimeDefault
    containerSecurityContext:
      capabilities:
        drop: [ALL] # Pod Security does not accept the chart's `all`
    initContainerSecurityContext:
      capabilities:
        drop: [ALL]
    resources:
      requests:
        cpu: 50m
        memory: 128Mi
      limits:
        cpu: "1"
        memory: 1Gi
    initContainersResources:
      limits:
        cpu: 500m
        memory: 256Mi
    extraEnv:
      - name: FDB_TLS_CERTIFICATE_FILE
        value: /var/run/fdb-tls/tls.crt
      - name: FDB_TLS_KEY_FILE
        value: /var/run/fdb-tls/tls.key
      - name: FDB_TLS_CA_FILE
        value: /var/run/fdb-tls/ca.crt
      - name: FDB_TLS_VERIFY_PEERS
        value: S.CN=fdb-server
    volumeMounts:
      - name: fdb-tls
        mountPath: /var/run/fdb-tls
        readOnly: true
    volumes:
      - name: fdb-tls
        secret:
          secretName: fdb-operator-tls
  postRenderers: # by default, the chart also pulls two other versions of FoundationDB
    - kustomize:
        patches:
          - patch: |
              apiVersion: apps/v1
              kind: Deployment
              metadata:
                name: fdb-operator
              spec:
                template:
                  spec:
                    initContainers:
                      - { name: foundationdb-kubernetes-init-7-1, $patch: delete }
                      - { name: foundationdb-kubernetes-init-7-4, $patch: delete }
            target:
              kind: Deployment
