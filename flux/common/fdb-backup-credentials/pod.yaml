# What the component adds to pods. This object is not applied.
apiVersion: v1
kind: PodTemplate
metadata:
  name: backup-credentials
  annotations:
    config.kubernetes.io/local-config: "true"
template:
  spec:
    serviceAccountName: fdb-backup
    initContainers:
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
            value: S.CN=fdb-server|S.CN<=.${BUCKET_DOMAIN}
        volumeMounts:
          - name: backup-credentials
            mountPath: /var/run/backup-credentials
            readOnly: true
    volumes:
      - name: backup-credentials
        emptyDir:
          medium: Memory
          sizeLimit: 1Mi
