# A PodMonitor for each controller, with the rule that lets Prometheus in.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - ../../../../common/cluster-autoscaler-alerts
  - cluster-autoscaler.yaml
  - ebs-csi-driver.yaml
  - node-termination-handler.yaml
