//! Instance groups.

use std::collections::BTreeSet;

use sandbox_core::json::{items, number, set_defaults, text};
use serde_json::{Value as Json, json};

use super::links::{key_of, users};
use super::resources::check_fingerprint;
use crate::state::{State, kind_of, scope_of};
use crate::wire::{Outcome, Refusal, is_name, require};

pub(super) fn check_ports(group: &Json) -> Outcome<()> {
    let is_valid =
        |port: &Json| is_name(text(&port["name"])) && (1..=65_535).contains(&number(&port["port"]));
    require(
        items(&group["namedPorts"]).iter().all(is_valid),
        "Invalid value for field 'namedPorts'.",
    )
}

pub(super) fn instances(state: &State, key: &str) -> Outcome<Vec<Json>> {
    let ports = &state.get(key)?["namedPorts"];
    let members = state
        .members(key)
        .filter_map(|member| state.objects.get(member));
    Ok(members
        .map(
            |it| json!({ "instance": it["selfLink"], "status": it["status"], "namedPorts": ports }),
        )
        .collect())
}

/// Checks that no instance is in two groups of load balancers (kubernetes/cloud-provider-gcp#313),
/// with these members, and with this backend service in place of the stored one.
pub(super) fn check_load_balancing(
    state: &State,
    members: &BTreeSet<(String, String)>,
    service: &Json,
) -> Outcome<()> {
    let others = state
        .all("backendServices")
        .map(|(_, it)| it)
        .filter(|it| it["selfLink"] != service["selfLink"]);
    let balanced: Vec<&str> = others
        .chain([service])
        .flat_map(|it| items(&it["backends"]))
        .map(|it| key_of(&it["group"]))
        .collect();
    let mut seen = BTreeSet::new();
    let repeated = members.iter().find(|(group, instance)| {
        balanced.contains(&group.as_str()) && !seen.insert(instance.clone())
    });
    repeated.map_or(Ok(()), |(_, instance)| {
        let message = format!(
            "Validation failed for instance '{instance}': instance may belong to at most one \
             load-balanced instance group."
        );
        Err(Refusal::late(
            400,
            "INSTANCE_IN_MULTIPLE_LOAD_BALANCED_IGS",
            message,
        ))
    })
}

pub(super) fn act(
    state: &mut State,
    key: &str,
    group: &mut Json,
    verb: &str,
    body: &Json,
) -> Outcome<()> {
    if verb == "setNamedPorts" {
        body.get("fingerprint").map_or(Ok(()), |given| {
            check_fingerprint(&group["fingerprint"], given)
        })?;
        group["namedPorts"] = body["namedPorts"].clone();
        return check_ports(group);
    }
    require(
        users(state, key).all(|user| kind_of(user) != "instanceGroupManagers"),
        "The group is managed.",
    )?;
    require(
        !items(&body["instances"]).is_empty(),
        "Required field 'resource.instances' not specified",
    )?;
    let mut members = state.hidden.members.clone();
    for instance in items(&body["instances"])
        .iter()
        .map(|it| key_of(&it["instance"]))
    {
        let interface = &state.get(instance)?["networkInterfaces"][0];
        let pair = (key.to_owned(), instance.to_owned());
        require(
            scope_of(instance) == scope_of(key),
            "The instance must be in the zone of the group.",
        )?;
        set_defaults(
            group,
            &json!({ "network": interface["network"], "subnetwork": interface["subnetwork"] }),
        );
        // kubernetes/ingress-gce#282 and #1074.
        let problem = match verb {
            "addInstances" if group["subnetwork"] != interface["subnetwork"] => {
                Some(("wrongSubnetwork", "not in the subnet"))
            }
            "addInstances" => {
                (!members.insert(pair)).then_some(("memberAlreadyExists", "already a member"))
            }
            "removeInstances" => {
                (!members.remove(&pair)).then_some(("memberNotFound", "not a member"))
            }
            _ => return Err(Refusal::unsupported(verb)),
        };
        if let Some((reason, problem)) = problem {
            return Err(Refusal::new(
                400,
                reason,
                format!("The resource '{instance}' is {problem} of '{key}'."),
            ));
        }
    }
    check_load_balancing(state, &members, &Json::Null)?;
    let time = state.config.draining_time;
    for pair in (&state.hidden.members - &members)
        .into_iter()
        .filter(|_| !time.is_zero())
    {
        members.insert(pair.clone());
        state.hidden.draining.insert(pair.clone());
        state.after(time, move |state| {
            state.hidden.members.remove(&pair);
            state.hidden.draining.remove(&pair);
        });
    }
    state.hidden.members = members;
    Ok(())
}
