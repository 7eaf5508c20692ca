# Merges, downsamples and expires the blocks in the bucket. Two at once would corrupt it.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: thanos-compactor
  namespace: monitoring
spec:
  replicas: 1
  revisionHistoryLimit: 3
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: thanos-compactor
  template:
    metadata:
      labels:
        app.kubernetes.io/name: thanos-compactor
        app.kubernetes.io/part-of: thanos
    spec:
      serviceAccountName: thanos
      automountServiceAccountToken: false
      priorityClassName: background
      securityContext: { runAsNonRoot: true, runAsUser: 1001, runAsGroup: 1001, fsGroup: 1001 }
      containers:
        - name: thanos
          image: quay.io/thanos/thanos:v0.42.4
          args:
            - compact
            - --wait
            - --retention.resolution-raw=31d
            - --retention.resolution-5m=90d
            - --retention.resolution-1h=$(RETENTION)
            - --data-dir=/data
            - --objstore.config=$(OBJSTORE_CONFIG)
          env:
            - { name: RETENTION, value: "${METRICS_RETENTION}" }
          envFrom:
            - configMapRef: { name: thanos }
          volumeMounts:
            - { name: data, mountPath: /data }
          ports:
            - { name: http, containerPort: 10902 }
          readinessProbe:
            httpGet: { path: /-/ready, port: http }
          resources:
            requests: { cpu: 50m, memory: 256Mi }
            limits: { memory: 2Gi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
      volumes:
        - name: data
          persistentVolumeClaim: { claimName: thanos-compactor }
