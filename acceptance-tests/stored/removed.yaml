# The lines of format-*/interface.txt that no longer hold. A changed default counts as a removed line.
#
# old, replacement: one line of a section "Upgrade" in CHANGELOG.md must contain both.
# refused: a script that passes the old input. It must fail with an error that contains `replacement`. It is required if our code
#   reads the input, and runs in a repository with the environment `dev` (acceptance-tests/tests/interface/release.rs).

- old: "CLUSTER"
  replacement: "ENV REGION"
  refused: >-
    flux-inferadb kubeconfig dev-local
  lines:
    - command backup list argument 1 CLUSTER
    - command backup now argument 1 CLUSTER
    - command chaos disconnect-tailscale argument 1 CLUSTER
    - command chaos kill-process argument 1 CLUSTER
    - command chaos lose-zone argument 1 CLUSTER
    - command chaos partition argument 1 CLUSTER
    - command kubeconfig argument 1 CLUSTER
    - command restore argument 1 CLUSTER
    - command smoke argument 1 CLUSTER
    - command support-bundle argument 1 CLUSTER
    - command talosconfig argument 1 CLUSTER

- old: "--env"
  replacement: "ENV is an argument"
  refused: >-
    flux-inferadb secrets rotate engine --env dev
  lines:
    - command secrets export --env
    - command secrets import --env
    - command secrets list --env = all
    - command secrets rotate --env = null
    - command secrets rotate argument 1 KEY

- old: "--region"
  replacement: "REGION is an argument"
  refused: >-
    flux-inferadb replicate dev --region local
  lines:
    - command replicate --region = null
    - command upgrade --region = all

- old: "create app"
  replacement: "--user 65532"
  lines:
    - command create app --user = 65532

- old: "metal.records"
  replacement: "metal.inventory"
  lines:
    - provider inferadb.metal.records = INFERADB_METAL_RECORDS

- old: "INFERADB_METAL_RECORDS"
  replacement: "INFERADB_METAL_INVENTORY"
  refused: >-
    INFERADB_METAL_RECORDS=$HOME terraform-provider-inferadb kubeconfig dev/metal/local/local/dev-local
  lines:
    - variable INFERADB_METAL_RECORDS

- old: "restore_from.expected_bucket_owner"
  replacement: "aws.expected_bucket_owner"
  refused: >-
    flux-inferadb init dev --no-lock --set regions.local.restore_from.expected_bucket_owner=owner
  lines:
    - key regions.*.restore_from.expected_bucket_owner = null

- old: "restore_from.expected_bucket_owner"
  replacement: "restore_from.aws.expected_bucket_owner"
  refused: >-
    plan_variable talos-cluster restore_from '{bucket="a",key="a",expected_bucket_owner="123456789012"}'
  lines:
    - module talos-cluster input restore_from.expected_bucket_owner = null

- old: "`health_checks`"
  replacement: "`health_check`"
  lines:
    - module talos-cluster input health_checks = []
    - module talos-cluster input health_checks.api_version
    - module talos-cluster input health_checks.condition = null
    - module talos-cluster input health_checks.field = null
    - module talos-cluster input health_checks.kind
    - module talos-cluster input health_checks.name = null
    - module talos-cluster input health_checks.namespace = null
    - module talos-cluster input health_checks.values = null

- old: "auth_key_secret"
  replacement: "oauth_secret"
  lines:
    - module gcp-subnet-router input auth_key_secret
    - module gcp-subnet-router-role input auth_key_secret
    - module tailscale-subnet-router input auth_key_secret

# The values have not changed. These inputs now leave them to the provider, and these keys now document them.
- old: "the provider's default"
  replacement: "the same value"
  lines:
    - key backup.lock_mode = null
    - key backup.timeouts.create = null
    - key backup.timeouts.delete = null
    - key backup.timeouts.read = null
    - key backup.timeouts.update = null
    - key region_timeouts.create = null
    - key region_timeouts.delete = null
    - key region_timeouts.read = null
    - key region_timeouts.update = null
    - key regions.*.aws.autoscaling_role_arn = null
    - key regions.*.control_plane.disk_type = null
    - key regions.*.registry_credentials = null
    - key regions.*.restore_from.secrets_key = null
    - key regions.*.worker_pools.*.disk_type = null
    - key regions.*.worker_pools.*.max_surge = null
    - key regions.*.worker_pools.*.max_unavailable = null
    - key timeouts.create = null
    - key timeouts.delete = null
    - key timeouts.read = null
    - key timeouts.update = null
    - module fdb-backup input abort_incomplete_days = 7
    - module fdb-backup input keep_backups = false
    - module fdb-backup input tags = {}
    - module region input tags = {}
    - module talos-cluster input deletion_protection = false
    - module talos-cluster input etcd_snapshots.keep = 10
    - module talos-cluster input ingress = false
    - module talos-cluster input tags = {}

- old: "a cluster without allow lists"
  replacement: "talos_api_allowed_cidrs"
  lines:
    - resource inferadb_cluster.kubernetes_api_allowed_cidrs = 0.0.0.0/0
    - resource inferadb_cluster.talos_api_allowed_cidrs = 0.0.0.0/0

- old: "a cluster without `secrets_in_state`"
  replacement: "secrets_in_state = true"
  lines:
    - resource inferadb_cluster.secrets_in_state = true
