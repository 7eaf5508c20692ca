# Reads the bucket.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: thanos-store
  namespace: monitoring
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: thanos-store
  template:
    metadata:
      labels:
        app.kubernetes.io/name: thanos-store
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
            - store
            - --index-cache-size=128MB
            - --chunk-pool-size=512MB
            - --data-dir=/data
            - --objstore.config=$(OBJSTORE_CONFIG)
          env: [] # the home can add variables
          envFrom:
            - configMapRef: { name: thanos }
          volumeMounts:
            - { name: data, mountPath: /data }
          ports:
            - { name: grpc, containerPort: 10901 }
            - { name: http, containerPort: 10902 }
          readinessProbe:
            httpGet: { path: /-/ready, port: http }
          resources:
            requests: { cpu: 20m, memory: 256Mi }
            limits: { memory: 1536Mi }
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
      volumes:
        - name: data
          emptyDir: { sizeLimit: 5Gi }
---
apiVersion: v1
kind: Service
metadata:
  name: thanos-store
  namespace: monitoring
spec:
  selector:
    app.kubernetes.io/name: thanos-store
  ports:
    - { name: grpc, port: 10901 }
