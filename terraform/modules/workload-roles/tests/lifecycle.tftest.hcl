# Creates all resources, then plans again. Needs an AWS account.

provider "aws" {
  region = "us-east-1"
}

variables {
  environment          = "test"
  region               = "nyc1"
  provider_region      = "us-east-1"
  cluster_name         = "demo"
  oidc_provider_arn    = "arn:aws:iam::123456789012:oidc-provider/oidc.example.com"
  dns_zone             = "inferadb.com"
  backup_bucket        = "example-fdb-backup"
  etcd_snapshot_bucket = "example-etcd-snapshots"
}

run "create" {
  assert {
    condition     = keys(output.arns) == ["cert-manager", "cluster-autoscaler", "ebs-csi-driver", "etcd-snapshots", "external-secrets", "fdb-backup", "fdb-expiry"]
    error_message = "Each workload must have a role: ${jsonencode(output.arns)}"
  }
}

run "plan_without_changes" {
  # The assertion only detects replacements. `terraform test -verbose` prints the plan, and CI requires it to be empty.
  command = plan
  assert {
    condition     = alltrue([for arn in values(output.arns) : arn != ""])
    error_message = "The second plan must not replace resources."
  }
}

run "has_no_roles_for_missing_buckets" {
  variables {
    backup_bucket        = null
    etcd_snapshot_bucket = null
  }
  assert {
    condition     = keys(output.arns) == ["cert-manager", "cluster-autoscaler", "ebs-csi-driver", "external-secrets"]
    error_message = "Backups without a bucket must have no role: ${jsonencode(output.arns)}"
  }
}
