# What the component adds to pods. This object is not applied.
apiVersion: v1
kind: PodTemplate
metadata:
  name: backup-session
  annotations:
    config.kubernetes.io/local-config: "true"
template:
  metadata:
    labels:
      inferadb.com/iam-role: required
  spec:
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
    containers:
      - name: foundationdb
        env:
          - name: FDB_BLOB_CREDENTIALS
            value: /var/run/backup-credentials/credentials.json
    volumes:
      - name: refresh-script
        configMap:
          name: backup-credentials-script
