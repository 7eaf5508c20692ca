# A PodMonitor for each controller, with the rule that lets Prometheus in.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - cluster-autoscaler.yaml
  - flagger.yaml
  - node-termination-handler.yaml
  - pod-identity-webhook.yaml
  - nodes
