# Each home adds the credentials and the encryption.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-snapshots
  namespace: etcd-snapshots
spec:
  schedule: 17 * * * *
  suspend: ${ETCD_SNAPSHOTS_SUSPENDED} # while the environment has no bucket
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 1800
      template:
        metadata:
          labels:
            app.kubernetes.io/name: etcd-snapshots
        spec:
          serviceAccountName: etcd-snapshots
          priorityClassName: infrastructure
          # It can read all of etcd (docs/architecture-decisions/security.md).
          nodeSelector:
            node-role.kubernetes.io/control-plane: ""
          tolerations:
            - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
          restartPolicy: Never
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: talos-backup
              image: ghcr.io/siderolabs/talos-backup:v0.1.0-beta.3
              imagePullPolicy: IfNotPresent
              command: [/talos-backup]
              workingDir: /tmp
              env:
                - name: CLUSTER_NAME
                  value: ${CLUSTER_NAME}
                - name: BUCKET
                  value: ${ETCD_SNAPSHOTS_BUCKET}
                - name: AWS_REGION
                  value: ${ETCD_SNAPSHOTS_REGION}
              resources:
                requests:
                  cpu: 50m
                  memory: 64Mi
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: tmp
                  mountPath: /tmp
                - name: talos-api
                  mountPath: /var/run/secrets/talos.dev
                  readOnly: true
          volumes:
            - name: tmp
              emptyDir:
                sizeLimit: 10Gi
            - name: talos-api
              secret:
                secretName: talos-api
