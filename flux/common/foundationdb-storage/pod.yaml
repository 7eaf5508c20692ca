apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    metadata:
      labels:
        inferadb.com/fdb-client: "true"
    spec:
      initContainers:
        # One for each minor version that the servers run or are upgraded to: docs/runbooks/fdb-upgrade.md
        - name: fdb-library-7-3
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          args: [--mode, init, --copy-library, "7.3", --output-dir, /var/run/fdb-libraries]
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
        # Keeps the pod unready while another region serves the public name.
        - name: region-gate
          restartPolicy: Always
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, bash, /scripts/follow-gate.sh, "http://region-gate.inferadb:8080/state", /var/run/region-gate/open]
          readinessProbe:
            exec:
              command: [test, -e, /var/run/region-gate/open]
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
            limits:
              memory: 64Mi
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
            - { name: follow-region-gate, mountPath: /scripts, readOnly: true }
            - { name: region-gate, mountPath: /var/run/region-gate }
      volumes:
        - name: fdb-libraries
          emptyDir: { sizeLimit: 512Mi }
        - name: fdb-cluster-file
          configMap:
            name: inferadb-fdb-config # written by the operator
            items:
              - { key: cluster-file, path: cluster-file }
        - name: fdb-tls
          secret:
            secretName: fdb-client-tls
        - name: follow-region-gate
          configMap:
            name: follow-region-gate
        - name: region-gate
          emptyDir: { medium: Memory, sizeLimit: 1Mi } # empty again after a reboot
