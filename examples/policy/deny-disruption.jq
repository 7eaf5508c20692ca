# Refuses a saved plan that can lose data or interrupt the Kubernetes API. Nodes may reboot.
#
#   terraform show -json PLAN | jq --raw-output --from-file deny-disruption.jq

def violations:
  if .actions | index("delete") then "the cluster is destroyed"
  elif .actions != ["update"] then empty
  elif .after.rollout == null then "the steps are unknown"
  elif .after.rollout.status == "assumed" then "the update is assumed"
  # With the same number, the steps are those of an earlier update.
  elif .after.rollout.number == .before.rollout.number then empty
  elif .after.rollout.status != "planned" then "the update is \(.after.rollout.status)"
  else
    .after.rollout
    | (.deleted_nodes[] | "node \(.) is deleted"),
      (.rolled_pools[] | "pool \(.) loses nodes"),
      (select(.interrupts_api) | "the Kubernetes API is interrupted"),
      (select(.irreversible) | "a step cannot be undone")
  end;

[.resource_changes[] | select(.type == "inferadb_cluster") | "\(.address): \(.change | violations)\n"]
| if length == 0 then "The plan is allowed." else add | halt_error(1) end
