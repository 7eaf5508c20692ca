apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    spec:
      initContainers:
        # The library that a binding loads. It loads those of pod.yaml for the servers' version. InferaDB's images have their own.
        - name: fdb-primary-library
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          args: [--mode, init, --copy-primary-library, "7.3", --output-dir, /var/run/fdb-libraries/primary]
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 256Mi
          securityContext:
            runAsNonRoot: true
            runAsUser: 4059
            seccompProfile:
              type: RuntimeDefault
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: fdb-libraries, mountPath: /var/run/fdb-libraries }
