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
    stepWeight: 10
    maxWeight: 50
    threshold: 5
