# The default for proxies of Services. A Connector only uses it with `proxyClass: default`.
apiVersion: tailscale.com/v1alpha1
kind: ProxyClass
metadata:
  name: default
spec:
  statefulSet:
    pod:
      labels:
        app.kubernetes.io/name: tailscale-proxy
      priorityClassName: infrastructure
      tailscaleContainer:
        imagePullPolicy: IfNotPresent
        resources:
          requests:
            cpu: 100m
            memory: 128Mi
          limits:
            memory: 512Mi
      tailscaleInitContainer:
        imagePullPolicy: IfNotPresent
        resources:
          requests:
            cpu: 10m
            memory: 16Mi
          limits:
            memory: 64Mi
