# Writes the heartbeat. Serves the cluster file for standbys, and the database's status as metrics. The operator has no metrics of
# backups and replication.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fdb-status
  namespace: inferadb
  labels:
    app.kubernetes.io/name: fdb-status
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: fdb-status
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fdb-status
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
    spec:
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
              app.kubernetes.io/name: fdb-status
      initContainers:
        # One for each minor version that the servers run or are upgraded to: docs/runbooks/fdb-upgrade.md
        - name: fdb-library-7-3
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          args: [--mode, init, --copy-library, "7.3", --output-dir, /var/run/fdb-libraries]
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
            - { name: fdb-libraries, mountPath: /var/run/fdb-libraries }
      containers:
        - name: foundationdb
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, status, /epochs]
          env:
            - name: REGION
              value: ${QUOTE:="}${REGION}${QUOTE:="}
            - name: CLIENT_LIBRARIES
              value: /var/run/fdb-libraries
            - name: FDB_CLUSTER_FILE
              value: /var/run/fdb/cluster-file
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
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            httpGet:
              path: /metrics
              port: http
            periodSeconds: 5
          livenessProbe: # fails if the client library hangs, but not if the database is down
            httpGet:
              path: /live
              port: http
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 40m
              memory: 80Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: agent, mountPath: /agent, readOnly: true }
            - { name: epochs, mountPath: /epochs }
            - { name: fdb-libraries, mountPath: /var/run/fdb-libraries, readOnly: true }
            - { name: fdb-cluster-file, mountPath: /var/run/fdb, readOnly: true }
            - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: fdb-libraries
          emptyDir: { sizeLimit: 512Mi }
        - name: epochs
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
        - name: tmp
          emptyDir: { sizeLimit: 64Mi }
        - name: fdb-cluster-file
          configMap:
            name: inferadb-fdb-config # written by the operator
        - name: fdb-tls
          secret:
            secretName: fdb-tools-tls
---
# Headless, so that its name resolves to a pod's address, to which a standby has a route.
apiVersion: v1
kind: Service
metadata:
  name: fdb-status
  namespace: inferadb
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: fdb-status
  ports:
    - name: http
      port: 8080
