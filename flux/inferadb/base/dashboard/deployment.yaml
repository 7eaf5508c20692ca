apiVersion: apps/v1
kind: Deployment
metadata:
  name: inferadb-dashboard
  namespace: inferadb
  labels:
    app.kubernetes.io/name: inferadb-dashboard
spec:
  selector: &self
    matchLabels:
      app.kubernetes.io/name: inferadb-dashboard
  template:
    metadata:
      labels:
        app.kubernetes.io/name: inferadb-dashboard
      annotations:
        # Flagger updates the primary's autoscaler only when it promotes a changed template.
        inferadb.com/replicas: ${DASHBOARD_REPLICAS} to ${DASHBOARD_REPLICAS}
    spec:
      serviceAccountName: inferadb-dashboard
      terminationGracePeriodSeconds: 20 # the server ignores SIGTERM, and is killed after this time
      securityContext:
        runAsUser: 1001
        runAsGroup: 1001
        fsGroup: 1001
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: *self
          matchLabelKeys: [pod-template-hash]
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: *self
          matchLabelKeys: [pod-template-hash]
      containers:
        - name: dashboard
          image: ghcr.io/inferadb/dashboard # each environment sets the tag
          env:
            - name: PORT
              value: "3000"
          ports:
            - name: http
              containerPort: 3000
          # The server has no health endpoint. The login page shows that it can render.
          startupProbe:
            httpGet: &login
              path: /login
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 30
          readinessProbe:
            httpGet: *login
            periodSeconds: 10
            timeoutSeconds: 3
          livenessProbe:
            httpGet: *login
            periodSeconds: 20
            timeoutSeconds: 5
          lifecycle:
            preStop:
              sleep:
                seconds: 10 # until the gateway stops sending requests
          resources: # no CPU limit, which would throttle requests on an idle node
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
