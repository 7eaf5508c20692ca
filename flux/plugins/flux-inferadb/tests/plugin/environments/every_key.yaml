# For a key whose schema gives no other valid value: edits to try, each with the keys that must change with it. `.` is the key itself.
values:
  format: [{ .: 2 }]
  release: &release [{ .: { version: 0.2.0, git: "https://git.example.com/deploy.git", commit: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa } }]
  components: [{ .: [monitoring, dashboards, logs, traces, long-term-metrics, canaries, policies, rate-limits, tailscale, postgres, foundationdb, inferadb] }]
  apps: [{ .: { other: { hosts: [other.example.com], regions: [fra1] } } }]
  domain: [{ .: example.org, apps.shop.hosts: [shop.example.org] }]
  apps.*.hosts: [{ .: [www.example.com] }]
  apps.*.regions: [{ .: [fra1, par1] }, { .: [fra1, ams1] }]
  apps.*.database: [{ .: true, apps.shop.regions: null, accepted_risks: [shared-database] }]
  alerts.email.smtp_port: [{ .: 2525 }]
  alerts.email.smtp_host: [{ .: smtp.example.org }]
  alerts.email.from: [{ .: a@example.org }]
  alerts.email.to: [{ .: b@example.org }]
  state_encryption: [{ .: true, ci.tool: tofu }]
  ca_certificates: &certificate [{ .: "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n" }]
  vault.url: [{ .: "https://vault.example.org" }]
  vault.certificate_authority: *certificate
  delegations: [{ .: { dev.example.com: [ns.example.net] } }]
  oidc.issuer_url: [{ .: "https://login.example.org" }]
  etcd_snapshots: [{ .: { bucket: idb-111111111111-qa-etcd, region: eu-west-1 } }]
  secret_recipients:
    - .: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p, age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq]
  state_regions: [{ .: [europe-west3, europe-west9, europe-west4] }]
  lost_regions: [{ .: [europe-west1] }]
  regions.*.release: *release
  regions.*.region:
    - { .: eu-west-2, regions.REGION.zones: [eu-west-2a, eu-west-2b, eu-west-2c] }
    - { .: europe-west4, regions.REGION.zones: [europe-west4-a, europe-west4-b, europe-west4-c] }
    - { .: europe-west1, regions.REGION.zones: [europe-west1-b, europe-west1-c, europe-west1-d] }
    - { .: tor1, regions.REGION.zones: [tor1] }
  regions.*.zones:
    - .: [eu-central-1a, eu-central-1b, eu-central-1d]
    - .: [europe-west3-a, europe-west3-b, europe-west3-d]
  regions.*.aws_region: [{ .: eu-south-1 }]
  regions.*.backup_region: [{ .: lon1 }]
  regions.*.backup_replica_region: [{ .: europe-west4 }, { .: europe-west1 }]
  regions.*.failover: [{ regions.fra1.failover: SECONDARY, regions.par1.failover: PRIMARY }]
  regions.*.talos_patches: [{ .: until-v1.13, oidc: null }]
  regions.*.ports: [{ .: { "443": 9443 } }]

# The keys without another valid value, for all homes and for each.
exceptions:
  all:
    # Another home or cloud needs other values for most keys.
    - home
    - regions.*.cloud
    # Production follows no tags.
    - apps.*.follows
  digitalocean:
    # These exist only with the home `aws`.
    - ci.deploy
    - regions.*.restore_from
    # DigitalOcean has none of these.
    - gcp_billing_account
    - regions.*.zones
    - regions.*.worker_pools.*.autoscaling
    - regions.*.worker_pools.*.spot
  gcp:
    # These exist only with the home `aws`.
    - ci.deploy
    - regions.*.restore_from
