apiVersion: apps/v1
kind: Deployment
metadata:
  name: probe
  namespace: inferadb
  labels:
    app.kubernetes.io/name: probe
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: probe
  template:
    metadata:
      labels:
        app.kubernetes.io/name: probe
        app.kubernetes.io/part-of: inferadb
    spec:
      priorityClassName: service
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        fsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: probe # every node has this image, with Bash, curl, jq, ncat and OpenSSL
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, bash, /scripts/run.sh]
          workingDir: /tmp
          env:
            - name: PUBLIC_NAME
              value: ${DNS_RECORD}.${DNS_ZONE}
            - name: GATEWAY
              value: envoy-public.envoy-gateway-system:443
            - name: PAUSE_SECONDS
              value: "15"
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            httpGet:
              path: /metrics
              port: http
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 10m
              memory: 32Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: scripts, mountPath: /scripts, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: scripts
          configMap:
            name: probe
        - name: tmp
          emptyDir: { medium: Memory, sizeLimit: 8Mi } # its credentials never reach a disk
---
apiVersion: v1
kind: Service
metadata:
  name: probe
  namespace: inferadb
spec:
  selector:
    app.kubernetes.io/name: probe
  ports:
    - { name: http, port: 8080 }
