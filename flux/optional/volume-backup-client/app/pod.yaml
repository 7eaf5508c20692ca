# The account that the home admits to the app's bucket.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: volume-backups
  namespace: ${APP}
---
# K8up adds the image and the claim, the home adds its token, and the policy `volume-backup-user` adds the user.
apiVersion: k8up.io/v1
kind: PodConfig
metadata:
  name: volumes
  namespace: ${APP}
  labels:
    app.kubernetes.io/name: volume-backups # the pods get it
spec:
  template:
    spec:
      serviceAccountName: volume-backups
      enableServiceLinks: false
      shareProcessNamespace: true # restic.yaml could not end the first process of a namespace
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: k8up
          env:
            - { name: RESTIC_BINARY, value: /volume-backups/restic }
            - { name: RESTIC_CACHE_DIR, value: /tmp/cache }
            - { name: RESTIC_EXCLUDE, value: /data/*/lost+found } # it belongs to root
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # The volume of a claim has the claim's name, so these avoid common names.
          volumeMounts:
            - { name: volume-backups-script, mountPath: /volume-backups, readOnly: true }
            - { name: volume-backups-tmp, mountPath: /tmp }
      volumes:
        - name: volume-backups-script
          configMap: { name: volume-backups, defaultMode: 365 } # 0555
        - name: volume-backups-tmp
          emptyDir: {}
