apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: aws-node-termination-handler
  namespace: node-termination-handler
spec:
  interval: 1h
  timeout: 10m
  releaseName: aws-node-termination-handler
  chartRef:
    kind: OCIRepository
    name: aws-node-termination-handler
    namespace: flux-system
  install:
    disableWait: true # no workload needs it, so its failure must not block the next Kustomizations
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    disableWait: true
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    # Queue mode needs no instance metadata and completes lifecycle hooks. It always drains on a rebalance recommendation:
    # `enableRebalanceDraining` is for the other mode (pkg/interruptionevent/draincordon/handler.go).
    enableSqsTerminationDraining: true
    awsRegion: ${PROVIDER_REGION}
    queueURL: https://sqs.${PROVIDER_REGION}.amazonaws.com/${ACCOUNT_ID}/${ENVIRONMENT}-${REGION}-node-termination
    # The queue gets the events of all instances in the region. The default tag would match those of other clusters too.
    managedTag: kubernetes.io/cluster/${ENVIRONMENT}-${REGION}-${CLUSTER_NAME}
    useProviderId: true # nodes are not named after their private DNS names
    # AWS interrupts a Spot Instance two minutes after its warning.
    nodeTerminationGracePeriod: 120
    podTerminationGracePeriod: 90
    excludeFromLoadBalancers: true
    taintNode: true # `SpotNodeInterrupted` reads the taint
    emitKubernetesEvents: true
    enablePrometheusServer: true
    # It can change every Node (docs/architecture-decisions/security.md).
    nodeSelector:
      node-role.kubernetes.io/control-plane: ""
    tolerations:
      - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
    replicas: 2
    podDisruptionBudget:
      maxUnavailable: 1
    topologySpreadConstraints:
      - topologyKey: topology.kubernetes.io/zone
        maxSkew: 1
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: aws-node-termination-handler
    serviceAccount:
      name: node-termination-handler
    extraEnv:
      - name: AWS_ROLE_ARN
        value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-node-termination-handler
      - name: AWS_WEB_IDENTITY_TOKEN_FILE
        value: /var/run/secrets/aws/token
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 128Mi
  postRenderers: # the chart has no values for volumes, and its defaults do not meet the Pod Security level `restricted`
    - kustomize:
        patches:
          - patch: |
              apiVersion: apps/v1
              kind: Deployment
              metadata:
                name: aws-node-termination-handler
                namespace: node-termination-handler
              spec:
                template:
                  spec:
                    containers:
                      - name: aws-node-termination-handler
                        securityContext:
                          capabilities:
                            drop: [ALL]
                          seccompProfile:
                            type: RuntimeDefault
                        volumeMounts:
                          - name: aws-token
                            mountPath: /var/run/secrets/aws
                            readOnly: true
                    volumes:
                      - name: aws-token
                        projected:
                          sources:
                            - serviceAccountToken:
                                audience: sts.amazonaws.com
                                path: token
