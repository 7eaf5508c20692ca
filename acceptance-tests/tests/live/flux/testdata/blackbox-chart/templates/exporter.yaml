apiVersion: v1
kind: ConfigMap
metadata: { name: blackbox-exporter }
data:
  blackbox.yaml: {{ toJson .Values.config | quote }}
---
apiVersion: v1
kind: Service
metadata: { name: blackbox-exporter }
spec:
  selector: { app.kubernetes.io/name: blackbox-exporter }
  ports:
    - port: 9115
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: blackbox-exporter }
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: blackbox-exporter }
  template:
    metadata:
      labels: { app.kubernetes.io/name: blackbox-exporter }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 65534, seccompProfile: { type: RuntimeDefault } }
      volumes:
        - { name: config, configMap: { name: blackbox-exporter } }
      containers:
        - name: blackbox-exporter
          image: example.com/blackbox-exporter:local
          args: [--config.file=/config/blackbox.yaml]
          resources: {{ toJson .Values.resources }}
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /config }
