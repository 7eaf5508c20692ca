# Refuses a saved plan that can lose data or interrupt the Kubernetes API. Nodes may reboot.
#
#   terraform show -json PLAN | jq --raw-output --from-file deny-disruption.jq
#
# A plan that could not read a cluster's secrets counts like any other, because its apply disrupts only what the plan shows.

def deletes: .actions | index("delete") != null;

# Whether an update lowers a limit. Null stands for no limit.
def lowers(limit):
  .actions == ["update"] and (
    (.after_unknown | try limit catch true) == true
    or (.after | limit // infinite) < (.before | limit // infinite)
  );

def steps:
  (.deleted_nodes[] | "node \(.) is deleted"),
  (.rolled_pools[] | "pool \(.) loses nodes"),
  (select(.interrupts_api) | "the Kubernetes API is interrupted"),
  (select(.irreversible) | "a step cannot be undone");

def cluster:
  if deletes then "the cluster is destroyed"
  elif .actions != ["create"] and .actions != ["update"] then empty
  else
    (select(.after.metal != null and .after_unknown.erased_disks == true) | "the disks to erase are unknown"),
    (select(lowers(.etcd_snapshots.keep) and .before.etcd_snapshots != null) | "snapshots of etcd are deleted"),
    if .after.rollout == null then "the steps are unknown"
    # With the same number, the steps are those of an earlier update.
    elif .after.rollout.number == .before.rollout.number then empty
    elif .after.rollout.status | IN("planned", "assumed") then .after.rollout | steps
    else "the update is \(.after.rollout.status)"
    end
  end;

def backup_store:
  (select(deletes and .before.keep_backups != true) | "the backups are deleted"),
  (select(lowers(.retention_days) or lowers(.noncurrent_days)) | "the backups expire sooner");

# An entry counts only in the apply that adds it. Without one, the apply refuses to delete a claim.
def flux:
  (select(.after_unknown.accept_data_loss == true) | "the accepted losses are unknown"),
  ((.after.accept_data_loss // []) - (.before.accept_data_loss // []) | "the claim \(.[]) may be deleted");

# The resources of other providers that hold data, or a key to it.
def holds_data:
  test("_bucket$|_secret$|_kms_(crypto_)?key$|_(volume|disk)$|^aws_route53_zone$|^google_dns_managed_zone$");

def violations:
  .type as $type
  | .change
  | if $type == "inferadb_cluster" then cluster
    elif $type == "inferadb_fdb_backup" then backup_store
    elif $type == "inferadb_flux" then flux
    else select(deletes and ($type | holds_data)) | "its data is deleted"
    end;

[.resource_changes[]? | select(.mode == "managed") | "\(.address): \(violations)\n"]
| if length == 0 then "The plan is allowed." else add | halt_error(1) end
