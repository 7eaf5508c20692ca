# The only pods with a route to the other region. Run `fdbdr` in them.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dr-agent
  namespace: fdb-dr
  labels:
    app.kubernetes.io/name: dr-agent
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: dr-agent
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: agent
      labels:
        app.kubernetes.io/name: dr-agent
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
    spec:
      serviceAccountName: dr-agent
      automountServiceAccountToken: false
      priorityClassName: service
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        fsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: dr-agent
      initContainers:
        - name: hosts # the kubelet would create a missing `subPath` as a folder
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [touch, /var/run/fdb/hosts]
          resources:
            requests:
              cpu: 5m
              memory: 8Mi
            limits:
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: cluster-files, mountPath: /var/run/fdb }
      containers:
        - name: agent
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, replicate, in, /var/run/fdb]
          env:
            - name: FDB_NETWORK_OPTION_TRACE_LOG_GROUP
              value: fdb-tools
            - name: FDB_TLS_CERTIFICATE_FILE
              value: /var/run/fdb-tls/tls.crt
            - name: FDB_TLS_KEY_FILE
              value: /var/run/fdb-tls/tls.key
            - name: FDB_TLS_CA_FILE
              value: /var/run/fdb-tls/ca.crt
            - name: FDB_TLS_VERIFY_PEERS
              value: S.CN=fdb-server
          resources:
            requests:
              cpu: 200m
              memory: 512Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
            - { name: cluster-files, mountPath: /var/run/fdb, readOnly: true }
            - { name: cluster-files, mountPath: /etc/hosts, subPath: hosts, readOnly: true }
            - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
        - name: reverse-agent # idle until `fdbdr switch`, which requires it
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, replicate, back, /var/run/fdb]
          env:
            - name: FDB_NETWORK_OPTION_TRACE_LOG_GROUP
              value: fdb-tools
            - name: FDB_TLS_CERTIFICATE_FILE
              value: /var/run/fdb-tls/tls.crt
            - name: FDB_TLS_KEY_FILE
              value: /var/run/fdb-tls/tls.key
            - name: FDB_TLS_CA_FILE
              value: /var/run/fdb-tls/ca.crt
            - name: FDB_TLS_VERIFY_PEERS
              value: S.CN=fdb-server
          resources:
            requests:
              cpu: 10m
              memory: 128Mi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
            - { name: cluster-files, mountPath: /var/run/fdb, readOnly: true }
            - { name: cluster-files, mountPath: /etc/hosts, subPath: hosts, readOnly: true }
            - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
        - name: link
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, link, /var/run/fdb]
          env:
            - name: ACTIVE_REGION_DNS
              value: ${ACTIVE_REGION_DNS}
            - name: FDB_NETWORK_OPTION_TRACE_LOG_GROUP
              value: fdb-tools
            - name: FDB_TLS_CERTIFICATE_FILE
              value: /var/run/fdb-tls/tls.crt
            - name: FDB_TLS_KEY_FILE
              value: /var/run/fdb-tls/tls.key
            - name: FDB_TLS_CA_FILE
              value: /var/run/fdb-tls/ca.crt
            - name: FDB_TLS_VERIFY_PEERS
              value: S.CN=fdb-server
          readinessProbe:
            exec:
              command: [test, -s, /var/run/fdb/local.cluster, -a, -s, /var/run/fdb/remote.cluster]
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
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
            - { name: cluster-files, mountPath: /var/run/fdb }
            - { name: cluster-files, mountPath: /etc/hosts, subPath: hosts, readOnly: true }
            - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
        # Not an init container: `fdbdr abort` must also work while Tailscale is down.
        - name: tailscale
          image: docker.io/tailscale/tailscale:v1.102.3
          # A router from this region's time as the active one keeps its routes while it is offline. Without these rules, which come
          # before Tailscale's, the agents would look for their own database behind that router.
          command: [sh, -ec]
          args:
            - |
              ip rule flush priority 2500
              for own in ${POD_CIDR} $(sed -n 's/^nameserver //p' /etc/resolv.conf); do
                ip rule add to "$own" priority 2500 lookup main
              done
              exec containerboot
          env:
            - name: CLIENT_SECRET
              valueFrom:
                secretKeyRef:
                  name: tailscale
                  key: client_secret
            - name: TS_AUTHKEY
              value: $(CLIENT_SECRET)?ephemeral=true&preauthorized=true
            # Without --shields-up, which also hides the peer relays. The tailnet's policy admits nobody to this tag.
            - name: TS_EXTRA_ARGS
              value: --accept-routes --advertise-tags=tag:fdb-dr-${ENVIRONMENT}
            - name: TS_USERSPACE
              value: "false"
            - name: TS_KUBE_SECRET # no state: each start is a new device
              value: ""
            - name: TS_ACCEPT_DNS
              value: "false"
            - name: TS_DEBUG_FIREWALL_MODE
              value: nftables
            - name: TS_ENABLE_METRICS
              value: "true"
          ports:
            - name: metrics
              containerPort: 9002
          resources:
            requests:
              cpu: 100m
              memory: 64Mi
            limits:
              memory: 512Mi
          securityContext:
            privileged: true # containerd only lets privileged containers open /dev/net/tun
            runAsNonRoot: false
            runAsUser: 0
      volumes:
        - name: cluster-files
          emptyDir: { sizeLimit: 1Mi }
        - name: tmp
          emptyDir: { sizeLimit: 4Gi }
        - name: fdb-tls
          secret:
            secretName: fdb-dr-tls
