apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: cluster-autoscaler
  namespace: cluster-autoscaler
spec:
  values:
    cloudProvider: aws
    awsRegion: ${PROVIDER_REGION}
    autoDiscovery:
      tags: # a cluster's name is not unique in the account
        - k8s.io/cluster-autoscaler/enabled
        - inferadb.com/environment=${ENVIRONMENT}
        - inferadb.com/region=${REGION}
        - inferadb.com/cluster=${CLUSTER_NAME}
    extraEnv:
      AWS_ROLE_ARN: arn:aws:iam::${ACCOUNT_ID}:role/${ENVIRONMENT}-${REGION}-cluster-autoscaler
      AWS_WEB_IDENTITY_TOKEN_FILE: /var/run/secrets/aws/token
    extraVolumeMounts:
      - name: aws-token
        mountPath: /var/run/secrets/aws
        readOnly: true
    extraVolumes:
      - name: aws-token
        projected:
          sources:
            - serviceAccountToken:
                audience: sts.amazonaws.com
                path: token
