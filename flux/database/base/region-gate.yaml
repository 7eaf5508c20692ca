# Tells clients whether another region serves the public name. If so, their pods are unready, regardless of DATABASE_ROLE:
# ../README.md
apiVersion: apps/v1
kind: Deployment
metadata:
  name: region-gate
  namespace: inferadb
  labels:
    app.kubernetes.io/name: region-gate
    app.kubernetes.io/component: database
    app.kubernetes.io/part-of: inferadb
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: region-gate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: region-gate
        app.kubernetes.io/component: database
        app.kubernetes.io/part-of: inferadb
    spec:
      automountServiceAccountToken: false
      priorityClassName: service
      securityContext:
        runAsNonRoot: true
        runAsUser: 4059
        runAsGroup: 4059
        fsGroup: 4059
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: region-gate
      containers:
        - name: gate
          image: docker.io/foundationdb/fdb-kubernetes-monitor:7.3.79
          command: [tini, -g, --, /agent/fdb-agent, gate, /memory/gate.json]
          env:
            - name: REGION
              value: ${QUOTE:="}${REGION}${QUOTE:="}
          ports:
            - name: http
              containerPort: 8080
          readinessProbe:
            httpGet:
              path: /state
              port: http
            periodSeconds: 5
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
            - { name: agent, mountPath: /agent, readOnly: true }
            - { name: memory, mountPath: /memory }
      volumes:
        - name: memory
          emptyDir: { medium: Memory, sizeLimit: 1Mi } # empty again after a reboot
---
apiVersion: v1
kind: Service
metadata:
  name: region-gate
  namespace: inferadb
spec:
  selector:
    app.kubernetes.io/name: region-gate
  ports:
    - name: http
      port: 8080
      targetPort: http
