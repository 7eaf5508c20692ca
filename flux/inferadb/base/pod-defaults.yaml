# What the Deployments of engine, control and dashboard have in common. They have no `replicas`: autoscalers and Flagger set them.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  revisionHistoryLimit: 5
  minReadySeconds: 10
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
  template:
    spec:
      priorityClassName: service
      automountServiceAccountToken: false
      enableServiceLinks: false # Service variables would begin with INFERADB_, like the services' own configuration
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      tolerations:
        - key: spot-instance
          value: "true"
          effect: NoSchedule
      affinity:
        nodeAffinity:
          # Only preferred: without Spot capacity, the pods run on the general nodes.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              preference:
                matchExpressions:
                  - { key: node.kubernetes.io/lifecycle, operator: In, values: [spot] }
