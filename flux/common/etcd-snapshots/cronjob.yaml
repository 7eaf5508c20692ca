# Each home defines rclone's remote `home`, and adds the credentials.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-snapshots
  namespace: etcd-snapshots
spec:
  schedule: 17 * * * *
  suspend: ${ETCD_SNAPSHOTS_SUSPENDED} # in the region of a drill, which has no bucket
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
          initContainers:
            - name: snapshot
              image: ghcr.io/siderolabs/talosctl:v1.14.1
              imagePullPolicy: IfNotPresent
              args: [etcd, snapshot, /data/etcd.snap, --talosconfig=/var/run/secrets/talos.dev/config, --nodes=$(NODE_ADDRESS)]
              env:
                - name: NODE_ADDRESS
                  valueFrom:
                    fieldRef: { fieldPath: status.hostIP }
              resources: &resources
                requests:
                  cpu: 50m
                  memory: 64Mi
                limits:
                  memory: 256Mi
              securityContext: &restricted
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: data
                  mountPath: /data
                - name: talos-api
                  mountPath: /var/run/secrets/talos.dev
                  readOnly: true
          containers:
            - name: upload
              image: docker.io/rclone/rclone:1.73.3
              imagePullPolicy: IfNotPresent
              workingDir: /data
              # It may only add objects, so it must read nothing back. The server compares each request with its checksum.
              command:
                - sh
                - -c
                - exec rclone copy . "home:$BUCKET/$CLUSTER_NAME/$(date -u +%Y%m%dT%H%M%SZ)/" --verbose --config=/dev/null
                  --no-check-dest --ignore-checksum --multi-thread-streams=0 --gcs-no-check-bucket
                  --s3-no-check-bucket --s3-no-head --s3-no-head-object --s3-use-multipart-etag=false
              env:
                - name: CLUSTER_NAME
                  value: ${CLUSTER_NAME}
                - name: BUCKET
                  value: ${ETCD_SNAPSHOTS_BUCKET}
              resources: *resources
              securityContext: *restricted
              volumeMounts:
                - name: data
                  mountPath: /data
                  readOnly: true
          volumes:
            - name: data
              emptyDir:
                sizeLimit: 10Gi
            - name: talos-api
              secret:
                secretName: talos-api
