# The sizes are those of dev. ../shared and ../modes change them.
apiVersion: apps.foundationdb.org/v1beta2
kind: FoundationDBCluster
metadata:
  name: inferadb-fdb
  namespace: inferadb
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # deleting it deletes its pods and volume claims
spec:
  version: 7.3.79
  imageType: unified
  databaseConfiguration:
    redundancy_mode: ${FDB_REDUNDANCY_MODE}
    storage_engine: ssd-2
    logs: 1
  processCounts:
    storage: 1
    log: 1
    stateless: -1 # none: the other processes take these roles
  faultDomain:
    key: kubernetes.io/hostname
  routing:
    useDNSInClusterFile: true # the coordinators find each other after all pods have new addresses
  lockOptions:
    disableLocks: true # only one operator manages the cluster, and it could not write its lock into a standby
  automationOptions:
    podUpdateStrategy: Delete # one node at a time. The default replaces log and stateless processes, which moves them to other nodes
    maxConcurrentReplacements: 1 # for changes that need a new process. The default replaces all at once, and the nodes have no room for that
    replacements: # of failed processes
      enabled: true
      maxConcurrentReplacements: 1
    ignoreLogGroupsForUpgrade: [fdb-kubernetes-operator, fdb-tools] # they are upgraded after the servers
  configMap:
    metadata:
      annotations:
        flagger.app/config-tracking: disabled # clients must read the current cluster file, not a copy
  mainContainer:
    imageConfigs:
      - baseImage: docker.io/foundationdb/fdb-kubernetes-monitor
    enableTls: true
    peerVerificationRules: S.CN=fdb-server|S.CN=fdb-operator|S.CN=fdb-tools|S.CN=fdb-client|S.CN=fdb-dr
  processes:
    general:
      customParameters:
        - memory=900MiB # at most 90% of the container's limit, so that the process logs why it ends before the kernel kills it
        - cache_memory=128MiB
      # A change of `spec` would replace every process. The operator copies annotations to existing claims instead, and the
      # admission policy fdb-volume-size enlarges them.
      volumeClaimTemplate:
        metadata:
          annotations:
            inferadb.com/volume-size: ${FDB_VOLUME_SIZE}
        spec:
          resources:
            requests:
              storage: 8Gi # the minimum
      podTemplate:
        metadata:
          labels:
            app.kubernetes.io/name: foundationdb
            app.kubernetes.io/component: database
            app.kubernetes.io/part-of: inferadb
        spec:
          serviceAccountName: fdb-server
          priorityClassName: database
          securityContext:
            runAsNonRoot: true
            runAsUser: 4059
            runAsGroup: 4059
            fsGroup: 4059
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: foundationdb
              env:
                - name: FDB_TLS_CERTIFICATE_FILE
                  value: /var/run/fdb-tls/tls.crt
                - name: FDB_TLS_KEY_FILE
                  value: /var/run/fdb-tls/tls.key
                - name: FDB_TLS_CA_FILE
                  value: /var/run/fdb-tls/ca.crt
              ports:
                - name: fdb
                  containerPort: 4500
                - name: metrics
                  containerPort: 8081
              resources:
                requests:
                  cpu: 50m
                  memory: 128Mi
                limits:
                  memory: 1Gi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: fdb-tls
                  mountPath: /var/run/fdb-tls
                  readOnly: true
            - name: foundationdb-kubernetes-sidecar # copies the new binaries during an upgrade
              resources:
                requests:
                  cpu: 5m
                  memory: 16Mi
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
          volumes:
            - name: fdb-tls
              secret:
                secretName: fdb-server-tls
