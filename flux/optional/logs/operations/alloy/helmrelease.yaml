# Collects the logs of its node. It needs no access to the Kubernetes API (docs/architecture-decisions/platform.md).
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: alloy
  namespace: alloy
spec:
  interval: 1h
  timeout: 10m
  releaseName: alloy
  chart:
    spec:
      chart: alloy
      version: 1.11.1
      sourceRef:
        kind: HelmRepository
        name: alloy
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
    crds: { create: false }
    rbac: { create: false }
    service: { enabled: false }
    serviceAccount: { automountServiceAccountToken: false }
    controller:
      priorityClassName: auxiliary
      tolerations:
        - operator: Exists
      volumes:
        extra:
          - name: positions
            emptyDir: { sizeLimit: 100Mi }
          - name: pods
            hostPath: { path: /var/log/pods }
          # Only root can enter its parent. No `type`: Talos' kubelet cannot see the folder.
          - name: audit
            hostPath: { path: /var/log/audit/kube }
    alloy:
      stabilityLevel: experimental # for the format `raw`
      enableReporting: false
      extraArgs: [--server.http.enable-pprof=false, --server.http.disable-support-bundle]
      configMap: { create: false, name: alloy, key: config.alloy }
      extraEnv:
        - name: NODE_NAME
          valueFrom:
            fieldRef: { fieldPath: spec.nodeName }
      # Talos sends to 127.0.0.1, where Cilium also serves host ports. The host network would expose the instance metadata.
      extraPorts:
        - { name: talos, port: 6050, targetPort: 6050, hostPort: 6050 }
        - { name: kernel, port: 6051, targetPort: 6051, hostPort: 6051 }
      mounts:
        extra:
          - { name: pods, mountPath: /var/log/pods, readOnly: true }
          - { name: audit, mountPath: /var/log/audit/kube, readOnly: true }
          - { name: positions, mountPath: /tmp/alloy }
      resources:
        requests: { cpu: 25m, memory: 128Mi }
        limits: { memory: 512Mi }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534 # owns the audit log
        runAsGroup: 0 # can read the logs of pods
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
    configReloader:
      resources:
        requests: { cpu: 5m, memory: 16Mi }
