# Pages on failures. A Provider cannot read PagerDuty's routing key from a Secret, so it is a variable from the Secret
# `cluster-secrets`.
apiVersion: notification.toolkit.fluxcd.io/v1beta3
kind: Provider
metadata:
  name: pagerduty
  namespace: flux-system
  annotations:
    waive.inferadb.com/variable-secret: Flux reads the routing key only from `channel`. The key can send events, but cannot read anything
spec:
  type: pagerduty
  address: https://events.pagerduty.com
  channel: ${PAGERDUTY_ROUTING_KEY:=none}
---
apiVersion: notification.toolkit.fluxcd.io/v1beta3
kind: Alert
metadata:
  name: pagerduty
  namespace: flux-system
spec:
  providerRef:
    name: pagerduty
  eventSeverity: error
  eventMetadata:
    cluster: ${CLUSTER_NAME}
    region: ${REGION}
    role: ${DATABASE_ROLE} # a failure in a standby region affects no client
  eventSources:
    - kind: Kustomization
      name: "*"
    - kind: HelmRelease
      name: "*"
      namespace: cert-manager
    - kind: HelmRelease
      name: "*"
      namespace: kube-system
