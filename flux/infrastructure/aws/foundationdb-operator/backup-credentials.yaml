# The operator runs `fdbbackup` itself. This adds the parts of flux/components/fdb-backup-credentials/pod.yaml, for which the
# chart has no values. The credentials come from an ordinary container, so that the operator also starts while STS refuses them.
- op: add
  path: /spec/values/serviceAccount/annotations
  value:
    eks.amazonaws.com/role-arn: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-fdb-operator
- op: add
  path: /spec/values/podLabels
  value:
    inferadb.com/iam-role: required
- op: add
  path: /spec/postRenderers/0/kustomize/patches/-
  value:
    target:
      kind: Deployment
    patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: fdb-operator
      spec:
        template:
          spec:
            initContainers:
              - name: ca-bundle
                image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
                command: [sh, -c, cat /var/run/fdb-tls/ca.crt /etc/pki/tls/certs/ca-bundle.crt > /var/run/backup-credentials/ca.crt]
                resources:
                  requests: { cpu: 10m, memory: 16Mi }
                  limits: { memory: 64Mi }
                securityContext:
                  allowPrivilegeEscalation: false
                  readOnlyRootFilesystem: true
                  capabilities: { drop: [ALL] }
                volumeMounts:
                  - { name: fdb-tls, mountPath: /var/run/fdb-tls, readOnly: true }
                  - { name: backup-credentials, mountPath: /var/run/backup-credentials }
            containers:
              - name: manager
                env:
                  - { name: FDB_BLOB_CREDENTIALS, value: /var/run/backup-credentials/credentials.json }
                  - { name: FDB_TLS_CA_FILE, value: /var/run/backup-credentials/ca.crt }
                  - { name: FDB_TLS_VERIFY_PEERS, value: S.CN=fdb-server|S.CN<=.amazonaws.com }
                volumeMounts:
                  - { name: backup-credentials, mountPath: /var/run/backup-credentials, readOnly: true }
              - name: backup-credentials
                image: public.ecr.aws/aws-cli/aws-cli:2.36.7
                command: [bash, /etc/backup-credentials/refresh.sh]
                env:
                  - { name: FDB_BACKUP_URL, value: "${FDB_BACKUP_URL}" }
                  - { name: FDB_BLOB_CREDENTIALS, value: /var/run/backup-credentials/credentials.json }
                resources:
                  requests: { cpu: 10m, memory: 32Mi }
                  limits: { memory: 256Mi }
                securityContext:
                  allowPrivilegeEscalation: false
                  readOnlyRootFilesystem: true
                  capabilities: { drop: [ALL] }
                volumeMounts:
                  - { name: backup-credentials, mountPath: /var/run/backup-credentials }
                  - { name: refresh-script, mountPath: /etc/backup-credentials, readOnly: true }
            volumes:
              - name: backup-credentials
                emptyDir: { medium: Memory, sizeLimit: 1Mi }
              - name: refresh-script
                configMap: { name: backup-credentials-script }
