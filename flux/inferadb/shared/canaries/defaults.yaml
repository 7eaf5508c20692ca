# What all Canaries have in common. `revertOnDeletion` stays off: its finalizer waits for the Deployment, which the standby role
# deletes too.
apiVersion: flagger.app/v1beta1
kind: Canary
metadata:
  name: any
spec:
  provider: gatewayapi:v1
  progressDeadlineSeconds: 600
  service:
    hosts:
      - ${DNS_RECORD}.${DNS_ZONE}
    gatewayRefs:
      - name: public
        namespace: envoy-gateway-system
        sectionName: https
  analysis:
    interval: 1m
    threshold: 5
    # By default, one unready pod of the promoted version keeps its fix from starting. A promotion still waits for its rollout.
    primaryReadyThreshold: 0
    # The probe sends requests to the new pods, and fails unless they are answered correctly: flux/common/probe
    webhooks:
      - name: probe-before-clients
        type: pre-rollout
        url: http://probe.inferadb:8080/canary
        timeout: 45s
      - name: probe
        type: rollout
        url: http://probe.inferadb:8080/canary
        timeout: 45s
