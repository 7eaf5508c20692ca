# The intended differences between a frozen repository and the same repository after today's `upgrade` and `apply`. The tests in
# flux/plugins/flux-inferadb/tests/plugin/stored fail for any other difference, and for a line that no longer occurs.
format-1/dev-on-docker:
  # Only the commands read these variables, and `cluster.yaml` replaces them.
  - dev-local/cluster-settings changes the variable FOUNDATIONDB
  - dev-local/cluster-settings changes the variable INFERADB

format-1/inferadb-on-aws:
  # The old value lets a destroy delete the volumes of apps.
  - terraform/environments/production/nyc1 changes the argument cluster.delete_volumes
  - terraform/environments/production/sfo1 changes the argument cluster.delete_volumes
  # The pool `database` says that it gets a holder, and `destroy` may give up a lost region.
  - terraform/environments/production/nyc1 changes the argument cluster.destroy_if_unreachable
  - terraform/environments/production/nyc1 changes the argument cluster.worker_pools
  - terraform/environments/production/sfo1 changes the argument cluster.destroy_if_unreachable
  - terraform/environments/production/sfo1 changes the argument cluster.worker_pools
  # The input has another name, and the same value.
  - terraform/environments/production/nyc1 changes the argument routers.auth_key_secret
  - terraform/environments/production/nyc1 changes the argument routers.oauth_secret
  - terraform/environments/production/sfo1 changes the argument routers.auth_key_secret
  - terraform/environments/production/sfo1 changes the argument routers.oauth_secret
  # The old values leave etcd without snapshots.
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  # The buckets for the backups of etcd and of volumes.
  - terraform/environments/production/nyc1 adds the module etcd_snapshots
  - terraform/environments/production/nyc1 adds the module volumes_ledger
  - terraform/environments/production/nyc1 adds the module volumes_shop
  - terraform/environments/production/nyc1 changes the argument services.etcd_snapshot_bucket
  - terraform/environments/production/nyc1 changes the argument services.volume_buckets
  - terraform/environments/production/sfo1 adds the module etcd_snapshots
  - terraform/environments/production/sfo1 adds the module volumes_ledger
  - terraform/environments/production/sfo1 adds the module volumes_shop
  - terraform/environments/production/sfo1 changes the argument services.etcd_snapshot_bucket
  - terraform/environments/production/sfo1 changes the argument services.volume_buckets

format-1/production-on-digitalocean:
  # The store `apps-shop` is gone. `upgrade` names the step.
  - apps/production/shop/secret.yaml breaks the rule app
  # The old values leave etcd without snapshots.
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  # As above.
  - prod-nyc1/cluster-settings changes the variable FOUNDATIONDB
  - prod-nyc1/cluster-settings changes the variable INFERADB
  - terraform/environments/production/nyc1 changes the argument cluster.delete_volumes
  # The buckets for the backups of volumes, and for the copies of all backups.
  - terraform/environments/production/nyc1 adds the module copies
  - terraform/environments/production/nyc1 adds the module volumes_shop

format-1/trial-on-gcp:
  # As above.
  - terraform/environments/trial/fra1 changes the argument cluster.delete_volumes
  - trial-fra1/cluster-settings changes the variable FOUNDATIONDB
  - trial-fra1/cluster-settings changes the variable INFERADB

format-2/inferadb-on-aws:
  # As above.
  - terraform/environments/production/nyc1 changes the argument cluster.destroy_if_unreachable
  - terraform/environments/production/nyc1 changes the argument cluster.worker_pools
  - terraform/environments/production/sfo1 changes the argument cluster.destroy_if_unreachable
  - terraform/environments/production/sfo1 changes the argument cluster.worker_pools
  # The old values leave etcd without snapshots.
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  # The buckets for the backups of etcd and of volumes.
  - terraform/environments/production/nyc1 adds the module etcd_snapshots
  - terraform/environments/production/nyc1 adds the module volumes_ledger
  - terraform/environments/production/nyc1 adds the module volumes_shop
  - terraform/environments/production/nyc1 changes the argument services.etcd_snapshot_bucket
  - terraform/environments/production/nyc1 changes the argument services.volume_buckets
  - terraform/environments/production/sfo1 adds the module etcd_snapshots
  - terraform/environments/production/sfo1 adds the module volumes_ledger
  - terraform/environments/production/sfo1 changes the argument services.etcd_snapshot_bucket
  - terraform/environments/production/sfo1 changes the argument services.volume_buckets

format-2/production-on-digitalocean:
  # The buckets for the backups of volumes, and for the copies of all backups.
  - terraform/environments/production/nyc1 adds the module copies
  - terraform/environments/production/nyc1 adds the module volumes_files
  - terraform/environments/production/nyc1 adds the module volumes_shop

format-3/inferadb-on-aws:
  # As above.
  - terraform/environments/production/nyc1 changes the argument cluster.destroy_if_unreachable
  - terraform/environments/production/nyc1 changes the argument cluster.worker_pools
  - terraform/environments/production/sfo1 changes the argument cluster.destroy_if_unreachable
  - terraform/environments/production/sfo1 changes the argument cluster.worker_pools
  # The old values leave etcd without snapshots.
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-nyc1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_BUCKET
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_REGION
  - prod-sfo1/cluster-settings changes the variable ETCD_SNAPSHOTS_SUSPENDED
  # The buckets for the backups of etcd and of volumes.
  - terraform/environments/production/nyc1 adds the module etcd_snapshots
  - terraform/environments/production/nyc1 adds the module volumes_ledger
  - terraform/environments/production/nyc1 adds the module volumes_shop
  - terraform/environments/production/nyc1 changes the argument services.etcd_snapshot_bucket
  - terraform/environments/production/nyc1 changes the argument services.volume_buckets
  - terraform/environments/production/sfo1 adds the module etcd_snapshots
  - terraform/environments/production/sfo1 adds the module volumes_ledger
  - terraform/environments/production/sfo1 changes the argument services.etcd_snapshot_bucket
  - terraform/environments/production/sfo1 changes the argument services.volume_buckets

format-3/production-on-digitalocean:
  # The buckets for the backups of volumes, and for the copies of all backups.
  - terraform/environments/production/nyc1 adds the module copies
  - terraform/environments/production/nyc1 adds the module volumes_files
  - terraform/environments/production/nyc1 adds the module volumes_shop
