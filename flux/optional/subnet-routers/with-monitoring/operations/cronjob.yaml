apiVersion: batch/v1
kind: CronJob
metadata:
  name: subnet-router-check
  namespace: tailscale
spec:
  schedule: "*/5 * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      activeDeadlineSeconds: 240
      backoffLimit: 1
      template:
        metadata:
          labels:
            app.kubernetes.io/name: subnet-router-check
        spec:
          restartPolicy: Never
          priorityClassName: background
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 4059
            runAsGroup: 4059
            fsGroup: 4059
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: check
              image: public.ecr.aws/aws-cli/aws-cli:2.36.7 # for its Bash, curl and jq
              command: [bash, /scripts/check.sh, /oauth, "${ENVIRONMENT}", '${QUOTE:="}${REGION}${QUOTE:="}']
              resources:
                requests:
                  cpu: 5m
                  memory: 16Mi
                limits:
                  memory: 128Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: scripts, mountPath: /scripts, readOnly: true }
                - { name: oauth, mountPath: /oauth, readOnly: true }
                - { name: tmp, mountPath: /tmp }
          volumes:
            - name: scripts
              configMap:
                name: subnet-router-check
            - name: oauth
              secret:
                secretName: operator-oauth
                optional: true
            - name: tmp
              emptyDir: { medium: Memory, sizeLimit: 1Mi }
