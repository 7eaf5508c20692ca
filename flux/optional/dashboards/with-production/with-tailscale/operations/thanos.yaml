# Offers this region's metrics to the others.
apiVersion: v1
kind: Service
metadata:
  name: thanos-query
  namespace: monitoring
  annotations:
    tailscale.com/expose: "true"
    tailscale.com/hostname: thanos-${CLUSTER_NAME}
