# The Talos patch production/metrics.yaml opens these ports.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: kube-prometheus-stack
  namespace: monitoring
spec:
  values:
    kubeControllerManager:
      enabled: true
      service:
        selector: { k8s-app: kube-controller-manager }
      serviceMonitor:
        insecureSkipVerify: true # it signs its own certificate, for localhost
    kubeScheduler:
      enabled: true
      service:
        selector: { k8s-app: kube-scheduler }
      serviceMonitor:
        insecureSkipVerify: true # it signs its own certificate, for localhost
    kubeEtcd:
      enabled: true
      service:
        selector: { k8s-app: kube-scheduler } # etcd has no pod, but runs on the same nodes
      serviceMonitor:
        bearerTokenFile: "" # the connection has no TLS
