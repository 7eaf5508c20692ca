# Exports the list prices of nodes and volumes, and what each pod uses of them.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: opencost
  namespace: monitoring
spec:
  interval: 1h
  timeout: 10m
  releaseName: opencost
  chart:
    spec:
      chart: opencost
      version: 2.5.14
      sourceRef:
        kind: HelmRepository
        name: opencost
        namespace: flux-system
  install:
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    priorityClassName: background
    opencost:
      # Its role reaches the API of every kubelet (docs/architecture-decisions/security.md).
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      mcp: { enabled: false }
      ui: { enabled: false }
      prometheus:
        internal: { serviceName: prometheus-operated, namespaceName: monitoring, port: 9090 }
      exporter:
        defaultClusterId: ${CLUSTER_NAME}
        resources:
          requests: { cpu: 10m, memory: 128Mi }
          limits: { memory: 1Gi }
        securityContext:
          runAsNonRoot: true
          runAsUser: 1001
          allowPrivilegeEscalation: false
          capabilities: { drop: [ALL] }
          seccompProfile: { type: RuntimeDefault }
        extraVolumeMounts:
          - { name: prices, mountPath: /var/configs }
    extraVolumes:
      - name: prices
        emptyDir: { sizeLimit: 1Gi }
