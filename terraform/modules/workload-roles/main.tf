# Each policy has the calls that the version in versions.yaml makes with the settings of the GitOps tree. The comments name their
# source files.

locals {
  partition = split(":", var.oidc_provider_arn)[1]
  account   = split(":", var.oidc_provider_arn)[4]
  ec2       = "arn:${local.partition}:ec2:${var.provider_region}:${local.account}"
  s3        = "arn:${local.partition}:s3::"

  # The cluster's name in the tags of controllers, as the provider and the GitOps tree derive it.
  cluster_id = "${var.environment}-${var.region}-${var.cluster_name}"

  service_accounts = merge(
    { external-secrets = { namespace = "external-secrets", name = "external-secrets" } },
    var.volumes ? { ebs-csi-driver = { namespace = "ebs-csi-driver", name = "ebs-csi-controller" } } : {},
    var.dns_zone == null ? {} : { cert-manager = { namespace = "cert-manager", name = "cert-manager" } },
    var.autoscaling ? { cluster-autoscaler = { namespace = "cluster-autoscaler", name = "cluster-autoscaler" } } : {},
    var.etcd_snapshot_bucket == null ? {} : { etcd-snapshots = { namespace = "etcd-snapshots", name = "etcd-snapshots" } },
    var.backup_bucket == null ? {} : { for name in ["fdb-backup", "fdb-expiry"] : name => { namespace = "inferadb", name = name } },
  )

  statements = {
    # cert-manager/cert-manager, pkg/issuer/acme/dns/route53/route53.go
    cert-manager = [
      {
        Sid      = "Find"
        Action   = ["route53:GetChange", "route53:ListHostedZonesByName"]
        Resource = "*"
      },
      # Restricted by record names instead of the zone ID, which would require permission to look it up.
      {
        Sid      = "Challenges"
        Action   = ["route53:ChangeResourceRecordSets"]
        Resource = "arn:${local.partition}:route53:::hostedzone/*"
        Condition = {
          "ForAllValues:StringEquals" = { "route53:ChangeResourceRecordSetsRecordTypes" = ["TXT"] }
          "ForAllValues:StringLike" = {
            "route53:ChangeResourceRecordSetsNormalizedRecordNames" = ["_acme-challenge.${local.dns_zone}", "_acme-challenge.*.${local.dns_zone}"]
          }
        }
      },
    ]

    # kubernetes/autoscaler, cluster-autoscaler/cloudprovider/aws/{aws_wrapper,aws_util}.go. It only reads the launch template of
    # a group that does not list its instance types.
    cluster-autoscaler = [
      {
        Sid      = "Find"
        Action   = ["autoscaling:DescribeAutoScalingGroups", "autoscaling:DescribeScalingActivities", "ec2:DescribeInstanceTypes"]
        Resource = "*"
      },
      {
        Sid      = "Resize"
        Action   = ["autoscaling:SetDesiredCapacity", "autoscaling:TerminateInstanceInAutoScalingGroup"]
        Resource = "arn:${local.partition}:autoscaling:${var.provider_region}:${local.account}:autoScalingGroup:*"
        Condition = {
          StringEquals = {
            "aws:ResourceTag/inferadb.com/environment" = var.environment
            "aws:ResourceTag/inferadb.com/region"      = var.region
            "aws:ResourceTag/inferadb.com/cluster"     = var.cluster_name
          }
        }
      },
    ]

    # kubernetes-sigs/aws-ebs-csi-driver, pkg/cloud/cloud.go. `k8sTagClusterId` sets the tag (pkg/driver/controller.go).
    ebs-csi-driver = [
      {
        Sid = "Find"
        Action = [
          "ec2:DescribeAvailabilityZones",
          "ec2:DescribeInstanceTypes",
          "ec2:DescribeInstances",
          "ec2:DescribeVolumeStatus",
          "ec2:DescribeVolumes",
          "ec2:DescribeVolumesModifications",
        ]
        Resource = "*"
      },
      # This refuses the dry run with which the driver asks for IOPS limits, because it has no tag. The driver then uses built-in
      # limits.
      {
        Sid       = "Create"
        Action    = ["ec2:CreateVolume"]
        Resource  = "${local.ec2}:volume/*"
        Condition = { StringEquals = { "aws:RequestTag/kubernetes.io/cluster/${local.cluster_id}" = "owned" } }
      },
      {
        Sid       = "TagNewVolumes"
        Action    = ["ec2:CreateTags"]
        Resource  = "${local.ec2}:volume/*"
        Condition = { StringEquals = { "ec2:CreateAction" = "CreateVolume" } }
      },
      {
        Sid       = "Volumes"
        Action    = ["ec2:AttachVolume", "ec2:DeleteVolume", "ec2:DetachVolume", "ec2:ModifyVolume"]
        Resource  = "${local.ec2}:volume/*"
        Condition = { StringEquals = { "aws:ResourceTag/kubernetes.io/cluster/${local.cluster_id}" = "owned" } }
      },
      {
        Sid       = "Instances"
        Action    = ["ec2:AttachVolume", "ec2:DetachVolume"]
        Resource  = "${local.ec2}:instance/*"
        Condition = { Null = { "aws:ResourceTag/kubernetes.io/cluster/${local.cluster_id}" = "false" } }
      },
    ]

    # flux/common/etcd-snapshots only uploads. An upload in parts also needs `kms:Decrypt`.
    etcd-snapshots = [
      {
        Sid       = "Upload"
        Action    = ["s3:AbortMultipartUpload", "s3:PutObject"]
        Resource  = "${local.etcd_snapshot_bucket}/${var.cluster_name}/*"
        Condition = { StringEquals = { "s3:ResourceAccount" = coalesce(var.etcd_snapshot_bucket_owner, local.account) } }
      },
      # Whichever key the bucket has. With a bucket key, the encryption context is the bucket instead of the object.
      {
        Sid      = "Encrypt"
        Action   = ["kms:Decrypt", "kms:GenerateDataKey"]
        Resource = "*"
        Condition = {
          StringLike = {
            "kms:ViaService"                   = "s3.*.amazonaws.com"
            "kms:EncryptionContext:aws:s3:arn" = [local.etcd_snapshot_bucket, "${local.etcd_snapshot_bucket}/${var.cluster_name}/*"]
          }
        }
      },
    ]

    # external-secrets/external-secrets v2.9.0, secretsmanager.go of the AWS provider, for secrets that are referenced by name.
    external-secrets = [
      {
        Sid      = "Read"
        Action   = ["secretsmanager:DescribeSecret", "secretsmanager:GetSecretValue"]
        Resource = "arn:${local.partition}:secretsmanager:${var.provider_region}:${local.account}:secret:inferadb/${var.environment}/*"
      },
    ]

    # apple/foundationdb 7.3.79, fdbclient/BackupContainerFileSystem.actor.cpp: only `fdbbackup expire` and `delete` delete.
    fdb-backup = concat(
      [
        local.read_backups,
        { Sid = "Write", Action = ["s3:PutObject"], Resource = ["${local.backup_bucket}/*"], Condition = local.in_own_account },
      ],
      [
        for index, bucket in var.backup_replica_buckets : merge(local.read_backups, {
          Sid       = "ReadReplica${index}"
          Resource  = ["${local.s3}:${bucket}", "${local.s3}:${bucket}/*"]
          Condition = { StringEquals = { "s3:ResourceAccount" = coalesce(var.backup_replica_owner, local.account) } }
        })
      ],
    )

    # `s3:DeleteObject` only hides an object. No role can delete a version, or bypass its lock.
    fdb-expiry = [
      local.read_backups,
      { Sid = "Hide", Action = ["s3:DeleteObject"], Resource = ["${local.backup_bucket}/*"], Condition = local.in_own_account },
      {
        Sid       = "RecordExpiry"
        Action    = ["s3:PutObject"]
        Resource  = ["${local.backup_bucket}/data/*/properties/*"]
        Condition = local.in_own_account
      },
    ]
  }

  # If a bucket is deleted, any account can take its name.
  in_own_account = { StringEquals = { "s3:ResourceAccount" = local.account } }

  read_backups = {
    Sid       = "Read"
    Action    = ["s3:GetObject", "s3:GetObjectVersion", "s3:ListBucket", "s3:ListBucketVersions"]
    Resource  = [local.backup_bucket, "${local.backup_bucket}/*"]
    Condition = local.in_own_account
  }

  # Without a zone or a bucket, its role does not exist.
  dns_zone             = coalesce(var.dns_zone, "none")
  backup_bucket        = "${local.s3}:${coalesce(var.backup_bucket, "none")}"
  etcd_snapshot_bucket = "${local.s3}:${coalesce(var.etcd_snapshot_bucket, "none")}"
}

module "role" {
  source   = "../pod-role"
  for_each = local.service_accounts

  name                 = "${var.environment}-${var.region}-${each.key}"
  oidc_provider_arn    = var.oidc_provider_arn
  namespace            = each.value.namespace
  service_account      = each.value.name
  permissions_boundary = var.permissions_boundary
  tags                 = var.tags

  policies = {
    (each.key) = jsonencode({
      Version   = "2012-10-17"
      Statement = [for statement in local.statements[each.key] : merge(statement, { Effect = "Allow" })]
    })
  }
}
