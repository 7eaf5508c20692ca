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
      retryInterval: 20s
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
    # Its role can change every pod and read every Secret in the namespace `inferadb` (docs/architecture-decisions/security.md).
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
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
  postRenderers:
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
                    initContainers: # by default, the chart also pulls two other versions of FoundationDB
                      - { name: foundationdb-kubernetes-init-7-1, $patch: delete }
                      - { name: foundationdb-kubernetes-init-7-4, $patch: delete }
                    containers:
                      # With tracing, the image's client library crashes while no coordinator's name resolves. That happens
                      # before the operator deletes ended pods, so they would never return (FoundationDB's issue 12166).
                      - name: manager
                        command: [env, --unset=FDB_NETWORK_OPTION_TRACE_ENABLE, /manager]
                      # The operator ignores the status of pods, and schedules no reconciliation. Only a changed annotation lets
                      # it notice a pod that a reboot has ended, or a server that has failed (ADR 0033).
                      - name: wake
                        image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
                        workingDir: /var/run/secrets/kubernetes.io/serviceaccount
                        command: [tini, -g, --, bash, -c]
                        args:
                          - |
                            api=https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT/apis/apps.foundationdb.org/v1beta2
                            while sleep 120; do
                              curl --fail --silent --show-error --max-time 10 --output /dev/null --cacert ca.crt \
                                --header @<(echo "Authorization: Bearer $(<token)") \
                                --request PATCH --header 'Content-Type: application/merge-patch+json' \
                                --data "{\"metadata\": {\"annotations\": {\"inferadb.com/woken-at\": \"$(date --utc +%FT%TZ)\"}}}" \
                                "$api/namespaces/inferadb/foundationdbclusters/inferadb-fdb"
                            done
                        resources:
                          requests: { cpu: 5m, memory: 8Mi }
                          limits: { memory: 64Mi }
                        securityContext:
                          allowPrivilegeEscalation: false
                          readOnlyRootFilesystem: true
                          capabilities: { drop: [ALL] }
            target:
              kind: Deployment
