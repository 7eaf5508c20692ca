apiVersion: apps/v1
kind: Deployment
metadata:
  name: csi-controller
  namespace: kube-system
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: csi-controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: csi-controller
    spec:
      serviceAccountName: csi-controller
      priorityClassName: system-cluster-critical
      hostNetwork: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: csi-controller
      containers:
        - name: driver
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: socket, mountPath: /csi }
        - name: provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v6.1.0
          args:
            - --csi-address=/csi/csi.sock
            - --leader-election
            - --timeout=250s
            - --default-fstype=ext4
            - --extra-create-metadata
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: socket, mountPath: /csi }
        - name: attacher
          image: registry.k8s.io/sig-storage/csi-attacher:v4.10.0
          args:
            - --csi-address=/csi/csi.sock
            - --leader-election
            - --timeout=250s
            - --reconcile-sync=30m # it lists all volumes, which counts towards the API's rate limit
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: socket, mountPath: /csi }
        - name: resizer
          image: registry.k8s.io/sig-storage/csi-resizer:v2.0.0
          args:
            - --csi-address=/csi/csi.sock
            - --leader-election
            - --timeout=250s
            - --handle-volume-inuse-error=false # volumes grow while they are attached
          resources:
            requests: { cpu: 10m, memory: 32Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: socket, mountPath: /csi }
      volumes:
        - name: socket
          emptyDir: { sizeLimit: 1Mi }
