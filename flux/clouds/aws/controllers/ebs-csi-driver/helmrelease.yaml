apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: aws-ebs-csi-driver
  namespace: ebs-csi-driver
spec:
  interval: 1h
  timeout: 10m
  releaseName: aws-ebs-csi-driver
  chartRef:
    kind: OCIRepository
    name: aws-ebs-csi-driver
    namespace: flux-system
  install:
    strategy:
      name: RetryOnFailure
      retryInterval: 20s
  upgrade:
    strategy:
      name: RetryOnFailure
      retryInterval: 2m
  driftDetection:
    mode: enabled
  values:
    controller:
      region: ${PROVIDER_REGION}
      # The role only allows volumes with this cluster's tags. A destroy lists them with the names of their claims.
      k8sTagClusterId: ${ENVIRONMENT}-${REGION}-${CLUSTER_NAME}
      extraCreateMetadata: true
      enableMetrics: true
      # It can create volumes for any path of a node (docs/architecture-decisions/security.md).
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
      serviceAccount:
        name: ebs-csi-controller
      env:
        - name: AWS_ROLE_ARN
          value: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-ebs-csi-driver
        - name: AWS_WEB_IDENTITY_TOKEN_FILE
          value: /var/run/secrets/aws/token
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
    node:
      metadataSources: kubernetes # pods cannot reach the instance metadata service
      enableWindows: false
      serviceAccount:
        disableMutation: true # with its default role, the pod on each worker can change every Node
    helmTester:
      enabled: false
  postRenderers:
    - kustomize:
        patches:
          # The chart adds a monitor for each container, if the definition exists at that moment. The component `monitoring` has ours.
          - target:
              kind: ServiceMonitor
            patch: |
              apiVersion: monitoring.coreos.com/v1
              kind: ServiceMonitor
              metadata:
                name: all
              $patch: delete
          # The chart keeps the default capabilities, which the policy restricted-capabilities only allows for the pods on the nodes.
          - target:
              kind: Deployment
              name: ebs-csi-controller
            patch: |
              apiVersion: apps/v1
              kind: Deployment
              metadata:
                name: ebs-csi-controller
              spec:
                template:
                  spec:
                    containers:
                      - { name: ebs-plugin, securityContext: { capabilities: { drop: [ALL] } } }
                      - { name: csi-provisioner, securityContext: { capabilities: { drop: [ALL] } } }
                      - { name: csi-attacher, securityContext: { capabilities: { drop: [ALL] } } }
                      - { name: csi-resizer, securityContext: { capabilities: { drop: [ALL] } } }
                      - { name: liveness-probe, securityContext: { capabilities: { drop: [ALL] } } }
