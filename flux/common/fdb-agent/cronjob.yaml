apiVersion: batch/v1
kind: CronJob
metadata:
  name: any
spec:
  jobTemplate:
    spec:
      template:
        spec:
          initContainers:
            - name: copy-agent
              image: ${FDB_AGENT_REPOSITORY}:${FDB_AGENT_TAG}
              imagePullPolicy: IfNotPresent
              command: [cp, /fdb-agent, /agent/]
              resources:
                requests:
                  cpu: 5m
                  memory: 8Mi
                limits:
                  memory: 64Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: agent, mountPath: /agent }
          volumes:
            - name: agent
              emptyDir: { sizeLimit: 128Mi }
