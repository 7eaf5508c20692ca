apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ .Release.Name }} }
spec:
  selector: { matchLabels: { app.kubernetes.io/name: server } }
  template:
    metadata: { labels: { app.kubernetes.io/name: server } }
    spec:
      securityContext: {{ toJson .Values.podSecurityContext }}
      containers:
        - name: server
          image: {{ .Values.image }}
          ports: [{ containerPort: 8080 }]
          securityContext: {{ toJson .Values.securityContext }}
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Service
metadata: { name: {{ .Values.service }} }
spec: { selector: { app.kubernetes.io/name: server }, ports: [{ port: 80, targetPort: 8080 }] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: {{ .Release.Name }} }
rules: [{ apiGroups: [""], resources: [secrets], verbs: [get] }]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations: { helm.sh/hook: pre-install }
spec:
  template:
    spec:
      restartPolicy: Never
      securityContext: {{ toJson .Values.podSecurityContext }}
      containers:
        - { name: migrate, image: {{ .Values.image }}, command: [sh, -c, ":"], securityContext: {{ toJson .Values.securityContext }} }
