# Posts every change and every failure to one channel. The Secret `slack` has the bot's `token`.
apiVersion: notification.toolkit.fluxcd.io/v1beta3
kind: Provider
metadata:
  name: slack
  namespace: flux-system
spec:
  type: slack
  address: https://slack.com/api/chat.postMessage
  channel: deploys
  username: ${CLUSTER_NAME}
  secretRef:
    name: slack
---
apiVersion: notification.toolkit.fluxcd.io/v1beta3
kind: Alert
metadata:
  name: slack
  namespace: flux-system
spec:
  providerRef:
    name: slack
  eventSeverity: info
  eventMetadata:
    cluster: ${CLUSTER_NAME}
    region: ${QUOTE:="}${REGION}${QUOTE:="}
    cloud: ${PROVIDER_TYPE}
    home: ${HOME_CLOUD} # where to look if secrets or certificates fail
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
