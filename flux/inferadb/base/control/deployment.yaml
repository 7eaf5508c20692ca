apiVersion: apps/v1
kind: Deployment
metadata:
  name: inferadb-control
  namespace: inferadb
  labels:
    app.kubernetes.io/name: inferadb-control
    inferadb.com/storage: required
spec:
  selector: &self
    matchLabels:
      app.kubernetes.io/name: inferadb-control
  template:
    metadata:
      labels:
        app.kubernetes.io/name: inferadb-control
      annotations:
        # Flagger updates the primary's autoscaler only when it promotes a changed template.
        inferadb.com/replicas: ${CONTROL_REPLICAS_MIN} to ${CONTROL_REPLICAS_MAX}
    spec:
      serviceAccountName: inferadb-control
      terminationGracePeriodSeconds: 90 # shorter than the two minutes of a Spot interruption notice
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
        - name: control
          image: ghcr.io/inferadb/control # each environment sets the tag
          args: [--json-logs] # by default, only in production
          env:
            - name: ENVIRONMENT
              value: ${PROFILE}
            - name: CONTROL_API_AUDIENCE # the engine addresses its tokens to its MESH__URL. Otherwise, every check answers 503
              value: http://inferadb-control.inferadb:9092
            - name: INFERADB__CONTROL__LISTEN__HTTP
              value: 0.0.0.0:9090
            - name: INFERADB__CONTROL__LISTEN__MESH
              value: 0.0.0.0:9092
            - name: INFERADB__CONTROL__MESH__URL
              value: http://inferadb-engine.inferadb
            - name: INFERADB__CONTROL__MESH__GRPC
              value: "8080" # despite the name, control calls the REST API on this port
            - name: INFERADB__CONTROL__MESH__PORT
              value: "8082"
            - name: INFERADB__CONTROL__FRONTEND__URL
              value: https://${DNS_RECORD}.${DNS_ZONE}
            - name: INFERADB__CONTROL__WEBAUTHN__ORIGIN
              value: https://${DNS_RECORD}.${DNS_ZONE}
            - name: INFERADB__CONTROL__WEBAUTHN__PARTY
              value: ${DNS_RECORD}.${DNS_ZONE}
            - name: INFERADB__CONTROL__KEY_FILE
              value: /var/run/master-key/master.key
            - name: INFERADB__CONTROL__PEM
              valueFrom:
                secretKeyRef: { name: control-identity, key: tls.key }
          ports:
            - name: http
              containerPort: 9090
            - name: mesh # for engines
              containerPort: 9092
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
            timeoutSeconds: 3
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
            - name: master-key
              mountPath: /var/run/master-key
              readOnly: true
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: master-key
          secret:
            secretName: control-master-key
            defaultMode: 0440
