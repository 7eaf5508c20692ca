apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-snapshots
  namespace: etcd-snapshots
spec:
  jobTemplate:
    spec:
      template:
        spec:
          initContainers:
            - name: snapshot # for the order
            # Spaces decrypts an object for everyone who may read it. SOPS holds a whole file in memory, hence the parts.
            - name: encrypt
              image: ghcr.io/getsops/sops:v3.13.1-alpine
              imagePullPolicy: IfNotPresent
              workingDir: /data
              command:
                - sh
                - -ec
                - |
                  gzip etcd.snap
                  split -b 16777216 etcd.snap.gz part-
                  rm etcd.snap.gz
                  for part in part-*; do sops encrypt --in-place "$part"; done
              env:
                - name: SOPS_AGE_RECIPIENTS
                  value: ${ETCD_SNAPSHOTS_RECIPIENT}
              resources:
                requests:
                  cpu: 50m
                  memory: 64Mi
                limits:
                  memory: 512Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - name: data
                  mountPath: /data
          containers:
            - name: upload
              env:
                - { name: RCLONE_CONFIG_HOME_TYPE, value: s3 }
                - { name: RCLONE_CONFIG_HOME_PROVIDER, value: DigitalOcean }
                - { name: RCLONE_CONFIG_HOME_ENV_AUTH, value: "true" }
                - name: RCLONE_CONFIG_HOME_ENDPOINT
                  value: ${ETCD_SNAPSHOTS_REGION}.${BUCKET_DOMAIN}
              envFrom:
                - secretRef: { name: bucket-key } # from the layer `operations`
