# What the component adds to pods. This object is not applied.
apiVersion: v1
kind: PodTemplate
metadata:
  name: backup-credentials
  annotations:
    config.kubernetes.io/local-config: "true"
template:
  metadata:
    labels:
      inferadb.com/iam-role: required
  spec:
    serviceAccountName: fdb-backup
    initContainers:
      - name: backup-credentials
        restartPolicy: Always # a sidecar: it starts before the other containers, and does not keep a Job running
        image: public.ecr.aws/aws-cli/aws-cli:2.36.7
        imagePullPolicy: IfNotPresent
        command: [bash, /etc/backup-credentials/refresh.sh]
        env:
          - name: FDB_BACKUP_URL
            value: ${FDB_BACKUP_URL}
          - name: FDB_BLOB_CREDENTIALS
            value: /var/run/backup-credentials/credentials.json
        startupProbe:
          exec:
            command: [test, -s, /var/run/backup-credentials/credentials.json]
          periodSeconds: 2
          failureThreshold: 60
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 256Mi
        securityContext:
          runAsNonRoot: true
          runAsUser: 65532
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
          seccompProfile:
            type: RuntimeDefault
        volumeMounts:
          - name: backup-credentials
            mountPath: /var/run/backup-credentials
          - name: refresh-script
            mountPath: /etc/backup-credentials
            readOnly: true
      # FoundationDB has one CA file for the database and for S3.
      - name: ca-bundle
        image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
        imagePullPolicy: IfNotPresent
        command: [sh, -c, cat /var/run/fdb-tls/ca.crt /etc/pki/tls/certs/ca-bundle.crt > /var/run/backup-credentials/ca.crt]
        resources:
          requests:
            cpu: 10m
            memory: 16Mi
          limits:
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        volumeMounts:
          - name: fdb-tls
            mountPath: /var/run/fdb-tls
            readOnly: true
          - name: backup-credentials
            mountPath: /var/run/backup-credentials
    containers:
      - name: foundationdb
        env:
          - name: FDB_TLS_CA_FILE
            value: /var/run/backup-credentials/ca.crt
          - name: FDB_TLS_VERIFY_PEERS # FoundationDB does not check host names
            value: S.CN=fdb-server|S.CN<=.amazonaws.com
          - name: FDB_BLOB_CREDENTIALS
            value: /var/run/backup-credentials/credentials.json
        volumeMounts:
          - name: backup-credentials
            mountPath: /var/run/backup-credentials
            readOnly: true
    volumes:
      - name: backup-credentials
        emptyDir:
          medium: Memory
          sizeLimit: 1Mi
      - name: refresh-script
        configMap:
          name: backup-credentials-script
