# Each case changes keys of an environment, and plans one of its roots before and after.
#
# KEY: [VALUE, RESOURCE_TYPE/POINTER]        that attribute changes, and contains the value. Objects are compared key by key
# KEY: [VALUE, RESOURCE_TYPE/POINTER, TEXT]  it contains this text instead
# A pointer can be null for a key that another case checks.
cases:
  account:
    activate_cost_tag: [true, aws_ce_cost_allocation_tag/status, Active]
    ci.provider: [gitlab, aws_iam_role/assume_role_policy, project_path]
    ci.deploy: [true, aws_iam_role/name, ci-apply]
    ci.tool: [terraform, null]
    ci.create_oidc_provider: [true, aws_iam_openid_connect_provider/url, gitlab.com]
    costs.monthly_limit: [7777, aws_budgets_budget/limit_amount]
    costs.urgent_emails: [[pager@example.org], aws_budgets_budget/notification]
    delegations: [{ dev.example.org: [ns.example.net] }, aws_route53_record/records, ns.example.net]
    domain: [example.org, aws_route53_zone/name]
    email: [budget@example.org, aws_budgets_budget/notification]
    git_url: ["https://gitlab.com/acme/infra.git", aws_iam_role/assume_role_policy, acme/infra]
    security_email: [security@example.org, aws_sns_topic_subscription/endpoint]
    state_regions: [[us-east-1, eu-west-1], aws_s3_bucket/region]

  aws:
    accept_config_loss: [[machine.env.A], inferadb_cluster/accept_config_loss]
    accept_image_loss: [["extension:gvisor"], inferadb_cluster/accept_image_loss]
    accept_volume_loss: [[cache/*], inferadb_cluster/accept_volume_loss]
    admin_cidrs: [[203.0.113.0/24], inferadb_cluster/talos_api_allowed_cidrs]
    backup.abort_incomplete_days: [3, inferadb_fdb_backup/abort_incomplete_days]
    backup.archive_after_days: [90, inferadb_fdb_backup/archive_after_days]
    backup.lock_mode: [compliance, inferadb_fdb_backup/lock_mode]
    backup.noncurrent_days: [45, inferadb_fdb_backup/noncurrent_days]
    backup.replica_account_id: ["345678901234", inferadb_fdb_backup/replica/account_id]
    backup.timeouts: [{ create: 1h, read: 2h, update: 3h, delete: 4h }, inferadb_fdb_backup/timeouts]
    bucket_prefix: [acme, inferadb_fdb_backup/name]
    cluster_prefix: [stage, inferadb_cluster/name]
    deletion_protection: [true, inferadb_cluster/deletion_protection]
    dns_record: [authz, inferadb_region/dns/0/record]
    domain: [example.org, inferadb_region/dns/0/zone]
    drain_timeout: [30m, inferadb_cluster/drain_timeout]
    etcd_snapshots.bucket: [acme-staging-etcd, inferadb_cluster/etcd_snapshots/bucket]
    etcd_snapshots.expected_bucket_owner: ["345678901234", inferadb_cluster/etcd_snapshots/aws]
    etcd_snapshots.keep: [4, inferadb_cluster/etcd_snapshots/keep]
    etcd_snapshots.kms_key_arn: [&key "arn:aws:kms:eu-west-2:123456789012:key/1234abcd-12ab-34cd-56ef-1234567890ab", inferadb_cluster/etcd_snapshots/aws]
    etcd_snapshots.prefix: [nightly, inferadb_cluster/etcd_snapshots/prefix]
    etcd_snapshots.region: [eu-west-2, null]
    extensions: [[siderolabs/iscsi-tools], inferadb_cluster/extensions]
    firewall_rules: [[{ protocol: udp, from_port: 5000, to_port: 5001, cidr_blocks: [203.0.113.0/24] }], inferadb_cluster/firewall_rules]
    kubernetes_version: [1.36.1, inferadb_cluster/kubernetes_version]
    max_disruption: [none, inferadb_cluster/max_disruption]
    observability_retention_days.logs: [1100, aws_s3_bucket_lifecycle_configuration/rule, '"days":11']
    observability_retention_days.metrics: [2200, aws_s3_bucket_lifecycle_configuration/rule, '"days":22']
    observability_retention_days.traces: [2500, aws_s3_bucket_lifecycle_configuration/rule, '"days":25']
    oidc:
      - issuer_url: https://login.example.org
        client_id: acme-kubernetes
        username_claim: upn
        groups_claim: teams
        certificate_authority: acme-ca
        roles: { admins: [team-a], database_admins: [team-b], operators: [team-c], viewers: [team-d] }
      - inferadb_cluster/control_plane/config_patches
      - https://login.example.org
    permissions_boundary: ["arn:aws:iam::123456789012:policy/own", aws_iam_role/permissions_boundary]
    public_endpoint: [true, inferadb_cluster/public_endpoint]
    region_timeouts: [{ create: 5h, read: 6h, update: 7h, delete: 8h }, inferadb_region/timeouts]
    tags: [{ team: search }, inferadb_region/tags]
    subnet_routers: [false, aws_instance/instance_type, "[]"]
    talos_version: [v1.14.0, inferadb_cluster/talos_version]
    timeouts: [{ create: 9h, read: 10h, update: 11h, delete: 12h }, inferadb_cluster/timeouts]
    unchecked_disruption_budgets: [[shop/*], inferadb_cluster/unchecked_disruption_budgets]
    regions.nyc1.api_hostname: [k8s.example.org, inferadb_cluster/api_hostname]
    regions.nyc1.aws:
      - control_plane_instance_profile: own-control-plane
        worker_instance_profile: own-workers
        autoscaling_role_arn: arn:aws:iam::123456789012:role/aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling_own
        disk_kms_key_arn: *key
      - inferadb_cluster/aws
    regions.nyc1.backup_replica_region: [eu-west-1, inferadb_fdb_backup/replica/provider_region]
    regions.nyc1.ca_generation: [2, inferadb_cluster/ca_generation]
    regions.nyc1.cert_sans: [[old.example.org], inferadb_cluster/cert_sans]
    regions.nyc1.cidr_block: [10.91.0.0/16, inferadb_region/cidr_block]
    regions.nyc1.control_plane: [{ count: 5, machine_type: m5.large, disk_size: 80, disk_type: gp2 }, inferadb_cluster/control_plane]
    regions.nyc1.disk_encryption: [true, inferadb_cluster/disk_encryption]
    regions.nyc1.failover: [null, inferadb_region/dns/0/failover]
    regions.nyc1.node_generations: [{ general-0: 3 }, inferadb_cluster/node_generations]
    regions.nyc1.oidc_issuer_url: ["https://oidc.example.org", inferadb_cluster/oidc_issuer_url]
    regions.nyc1.pod_cidr: [10.92.0.0/16, inferadb_cluster/pod_cidr]
    regions.nyc1.region: [eu-west-2, inferadb_region/provider_region]
    regions.nyc1.registry_credentials: [false, inferadb_cluster/registry_credentials]
    regions.nyc1.restore_from: [{ bucket: acme-staging-old, key: a.snapshot, secrets_key: b.yaml }, inferadb_cluster/restore_from]
    regions.nyc1.restore_from.aws.expected_bucket_owner: ["456789012345", inferadb_cluster/restore_from/aws]
    regions.nyc1.service_cidr: [10.93.0.0/16, inferadb_cluster/service_cidr]
    regions.nyc1.single_nat_gateway: [false, inferadb_region/single_nat_gateway]
    regions.nyc1.zones: [[eu-west-2a, eu-west-2b, eu-west-2c], inferadb_region/zones]
    regions.nyc1.worker_pools.general:
      - count: 4
        machine_type: m5.2xlarge
        disk_size: 90
        disk_type: gp2
        labels: { for: search }
        # HCL must not evaluate any of this.
        annotations: { note: "${file(\"/etc/passwd\")} $${a} %{ if true }\\ é" }
        taints: ["team=search:PreferNoSchedule"]
        config_patches: ["machine:\n  sysctls:\n    vm.swappiness: '7'\n"]
        max_surge: 3
        max_unavailable: 2
        talos_version: v1.14.0
        extensions: [siderolabs/util-linux-tools]
      - inferadb_cluster/worker_pool/0
    regions.nyc1.worker_pools.database.order: [5, inferadb_cluster/worker_pool/2/name, database]
    regions.nyc1.worker_pools.stateless.autoscaling: [{ min: 4, max: 8 }, inferadb_cluster/worker_pool/1/autoscaling]
    regions.nyc1.worker_pools.stateless.spot: [{ on_demand_base: 1, instance_types: [m6i.xlarge], max_price: "0.15" }, inferadb_cluster/worker_pool/1/spot]

  digitalocean:
    backup.replicate: [false, inferadb_fdb_backup/replica, "null"]
    profile: [production, inferadb_cluster/control_plane/config_patches, RequestResponse]
    schematic_id: [376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4bb, inferadb_cluster/schematic_id]
    regions.nyc1.aws_region: [eu-west-2, aws_s3_bucket/region]
    regions.nyc1.digitalocean_controller_token_wo_version: [7, inferadb_cluster/digitalocean/controller_token_wo_version]
    regions.nyc1.force_destroy: [true, inferadb_fdb_backup/force_destroy]
    regions.nyc1.ingress_idle_timeout_seconds: [90, inferadb_region/ingress_idle_timeout_seconds]
    regions.nyc1.ingress_size_unit: [3, inferadb_region/ingress_size_unit]

  docker:
    ca_certificates: ["-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", inferadb_cluster/config_patches, TrustedRootsConfig]
    registry_mirrors: [{ example.org: mirror.example.com/org }, inferadb_cluster/config_patches, mirror.example.com/v2/org]
    health_check: [[{ api_version: postgresql.cnpg.io/v1, kind: Cluster, condition: Ready }], inferadb_cluster/health_check]
    regions.local.pod_encryption: [false, inferadb_cluster/control_plane/config_patches, "encryption: false"]
    regions.local.image: ["example.org/talos:own", inferadb_cluster/image]
    regions.local.kubernetes_version: [1.35.1, inferadb_cluster/kubernetes_version]
    regions.local.ports: [{ "80": 9080, "443": 9443 }, inferadb_region/ports]
    regions.local.talos_patches: [until-v1.13, inferadb_cluster/control_plane/config_patches, allowSchedulingOnControlPlanes]
    regions.local.talos_version: [v1.13.9, inferadb_cluster/talos_version]

  gcp:
    gcp_project: [acme-other, google_service_account/project]
    regions.nyc1.gcp:
      - control_plane_service_account: control-plane@acme-other.iam.gserviceaccount.com
        worker_service_account: workers@acme-other.iam.gserviceaccount.com
        disk_kms_key_name: projects/acme-other/locations/us-east4/keyRings/disks/cryptoKeys/nodes
      - inferadb_cluster/gcp

  gcp-account:
    gcp_billing_account: [01A2B3-C4D5E6-F70819, google_billing_budget/billing_account]

# The keys that no resource of a first plan shows, by the tests that check them.
elsewhere:
  account.rs: [shared_account]
  adding_regions.rs: [regions.drill]
  bootstrap: [account, release, regions.release]
  bootstrap/digitalocean.rs: [home, regions.backup_region, secret_recipients]
  bootstrap/lost_region.rs: [lost_regions]
  bootstrap/google.rs: [gcp_project_number]
  clouds.rs: [regions.cloud, digitalocean_team]
  dev_environment.rs: [regions.image_cache, regions.load_balancer_image]
  state_encryption.rs: [state_encryption]
  trial.rs: [allowed_client_cidrs]
  workflows.rs: [ci.runner, ci.tool]
  the plugin's tests of risks: [accepted_bugs, accepted_risks]
  the plugin's tests of stored repositories: [format]
  the plugin's tests of Flux objects:
    - agent_repository
    - alerts
    - apps
    - backup.restorable_days
    - backup.snapshot_seconds
    - database
    - etcd_snapshots.region
    - image_repository
    - image_signer
    - image_signer_issuer
    - image_tags
    - components
    - private_registry
    - replicas
    - require_signatures
    - vault
