apiVersion: apps/v1
kind: Deployment
metadata:
  name: pod-identity-webhook
  namespace: pod-identity-webhook
  labels: &labels
    app.kubernetes.io/name: pod-identity-webhook
spec:
  replicas: 2
  selector:
    matchLabels: &self
      app.kubernetes.io/name: pod-identity-webhook
  template:
    metadata:
      labels: *labels
    spec:
      serviceAccountName: pod-identity-webhook
      priorityClassName: system-cluster-critical
      # It can change new pods (docs/architecture-decisions/security.md).
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: *self
      containers:
        - name: webhook
          image: public.ecr.aws/eks/amazon-eks-pod-identity-webhook:v0.6.17
          imagePullPolicy: IfNotPresent
          command:
            - /webhook
            - --port=8443
            - --in-cluster=false # read the certificate from files
            - --aws-default-region=${AWS_REGION} # pods cannot ask the instance metadata service
            - --sts-regional-endpoint=true
            - --service-account-lookup-grace-period=500ms # Helm creates a service account and its pods at the same time
          ports:
            - name: https
              containerPort: 8443
            - name: metrics
              containerPort: 9999
          readinessProbe: &probe
            httpGet:
              scheme: HTTPS
              path: /healthz
              port: https
          livenessProbe: *probe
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
            - name: certificate
              mountPath: /etc/webhook/certs
              readOnly: true
      volumes:
        - name: certificate
          secret:
            secretName: serving
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pod-identity-webhook
  namespace: pod-identity-webhook
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: pod-identity-webhook
