apiVersion: apps/v1
kind: Deployment
metadata:
  name: inferadb-engine
  namespace: inferadb
  labels:
    app.kubernetes.io/name: inferadb-engine
    inferadb.com/storage: required
spec:
  selector: &self
    matchLabels:
      app.kubernetes.io/name: inferadb-engine
  template:
    metadata:
      labels:
        app.kubernetes.io/name: inferadb-engine
      annotations:
        # Flagger updates the primary's autoscaler only when it promotes a changed template.
        inferadb.com/replicas: ${ENGINE_REPLICAS_MIN} to ${ENGINE_REPLICAS_MAX}
    spec:
      serviceAccountName: inferadb-engine
      terminationGracePeriodSeconds: 90 # ends within the two minutes of a Spot interruption notice
      securityContext:
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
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
        - name: engine
          image: ghcr.io/inferadb/engine # each environment sets the tag
          env:
            - name: ENVIRONMENT
              value: ${PROFILE}
            - name: RUST_LOG # `info` writes 1 kB for each check, with its subject and resource
              value: warn
            - name: NO_COLOR
              value: "1"
            - name: INFERADB__ENGINE__LISTEN__HTTP
              value: 0.0.0.0:8080
            - name: INFERADB__ENGINE__LISTEN__GRPC
              value: 0.0.0.0:8081
            - name: INFERADB__ENGINE__LISTEN__MESH
              value: 0.0.0.0:8082
            - name: INFERADB__ENGINE__MESH__URL
              value: http://inferadb-control.inferadb:9092
            - name: INFERADB__ENGINE__PEM
              valueFrom:
                secretKeyRef: { name: engine-identity, key: tls.key }
          ports:
            - name: http
              containerPort: 8080
            - name: grpc
              containerPort: 8081
            - name: mesh # public key and metrics
              containerPort: 8082
          startupProbe:
            httpGet:
              path: /startupz
              port: http
            periodSeconds: 5
            failureThreshold: 30
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 3 # it waits a second for the database
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 3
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
