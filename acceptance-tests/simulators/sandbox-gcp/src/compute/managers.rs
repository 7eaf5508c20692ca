//! Instance templates and zonal managed instance groups. Their operations are `DONE` before the
//! instances change (discovery document).

use sandbox_core::json::{items, merge, number, text};
use serde_json::{Value as Json, json};

use super::links::{self, follow, key_of, link};
use super::{groups, instances, resources};
use crate::state::{State, scope_of};
use crate::wire::{Outcome, PROJECT_NUMBER, Refusal, Request, is_name, last_part, now, require};

/// Templates have the names of types, where instances have URLs (discovery document,
/// `InstanceProperties`).
pub(super) fn template(state: &State, template: &mut Json) -> Outcome<()> {
    let properties = &mut template["properties"];
    instances::check_properties(properties)?;
    let disk_type = properties["disks"][0]["initializeParams"].get("diskType");
    require(
        disk_type
            .into_iter()
            .chain([&properties["machineType"]])
            .all(|it| is_name(text(it))),
        "Types must be names.",
    )?;
    let interface = &mut properties["networkInterfaces"][0];
    interface["network"] = follow(state, &interface["subnetwork"])["network"].clone();
    Ok(())
}

pub(super) fn prepare(state: &mut State, key: &str, manager: &mut Json) -> Outcome<()> {
    let base = text(&manager["baseInstanceName"]);
    require(
        base.len() <= 58 && is_name(&format!("{base}-a")),
        "Invalid value for field 'resource.baseInstanceName'.",
    )?;
    require(
        manager["targetSize"].is_u64(),
        "Required field 'resource.targetSize' not specified",
    )?;
    require(
        manager["updatePolicy"]["type"] != "PROACTIVE",
        "The sandbox has only opportunistic updates.",
    )?;
    // `versions` overrides `instanceTemplate` (discovery document).
    let template = manager["versions"][0]
        .get("instanceTemplate")
        .unwrap_or(&manager["instanceTemplate"])
        .clone();
    set_template(state, manager, &template)?;
    if !state.objects.contains_key(key) {
        let interface = &follow(state, &template)["properties"]["networkInterfaces"][0];
        let group = json!({
            "name": manager["name"], "namedPorts": manager["namedPorts"],
            "network": interface["network"], "subnetwork": interface["subnetwork"],
        });
        let group_key = format!("{}/instanceGroups/{}", scope_of(key), last_part(key));
        resources::insert(state, &group_key, group, |_, _, group| {
            groups::check_ports(group)
        })?;
        manager["instanceGroup"] = link(&group_key).into();
    }
    Ok(())
}

fn set_template(state: &State, manager: &mut Json, template: &Json) -> Outcome<()> {
    let template = links::ready(state, key_of(template))?;
    require(
        template["properties"]["scheduling"]["instanceTerminationAction"] != "DELETE",
        "Spot virtual machines with termination action set to DELETE cannot be used with Managed \
         Instance Groups.",
    )?;
    let version = json!({ "instanceTemplate": template["selfLink"] });
    merge(manager, &version);
    manager["versions"] = json!([version]);
    Ok(())
}

/// Returns the instances that count for the size.
fn staying(state: &State, manager: &Json) -> Vec<String> {
    let names = state
        .hidden
        .managed
        .get(key_of(&manager["selfLink"]))
        .into_iter()
        .flatten();
    names
        .filter(|name| !state.hidden.leaving.contains_key(*name))
        .cloned()
        .collect()
}

/// Takes an instance out of its group, later than the operation ends.
fn release(state: &mut State, manager: &Json, instance: &str, action: &'static str) {
    let pair = (
        key_of(&manager["instanceGroup"]).to_owned(),
        instance.to_owned(),
    );
    state.hidden.leaving.insert(pair.1.clone(), action);
    state.after(state.config.change_time * 3, move |state| {
        if action == "DELETING" {
            return instances::delete(state, &pair.1);
        }
        state.hidden.members.remove(&pair);
        if let Some(Json::Array(metadata)) = state
            .objects
            .get_mut(&pair.1)
            .map(|it| &mut it["metadata"]["items"])
        {
            metadata.retain(|item| item["key"] != "created-by");
        }
    });
}

pub(super) fn act(
    state: &mut State,
    manager: &mut Json,
    verb: &str,
    request: &Request,
) -> Outcome<()> {
    match verb {
        "resize" => {
            let size: u32 = request
                .parameter("size")
                .parse()
                .map_err(|_| Refusal::invalid("Invalid value for field 'size'."))?;
            manager["targetSize"] = size.into();
        }
        "setInstanceTemplate" => set_template(state, manager, &request.body["instanceTemplate"])?,
        // Both reduce the size (discovery document).
        "abandonInstances" | "deleteInstances" => {
            let members = staying(state, manager);
            let named = items(&request.body["instances"]).iter().map(key_of);
            let (named, others): (Vec<_>, Vec<_>) =
                named.partition(|key| members.iter().any(|member| member == key));
            if !others.is_empty() && request.body["skipInstancesOnValidationError"] != true {
                return Err(Refusal::invalid(format!(
                    "{others:?} is not a member of the group, or is already leaving it."
                )));
            }
            for instance in named {
                release(
                    state,
                    manager,
                    instance,
                    if verb == "deleteInstances" {
                        "DELETING"
                    } else {
                        "ABANDONING"
                    },
                );
                manager["targetSize"] = number(&manager["targetSize"]).saturating_sub(1).into();
            }
        }
        _ => return Err(Refusal::unsupported(verb)),
    }
    Ok(())
}

pub(super) fn delete(state: &mut State, key: &str) -> Outcome<()> {
    let group = key_of(&state.get(key)?["instanceGroup"]).to_owned();
    links::check_unused(state, &group, key)?;
    for instance in state.members(&group).cloned().collect::<Vec<_>>() {
        instances::delete(state, &instance);
    }
    resources::delete(state, &group);
    resources::delete(state, key);
    Ok(())
}

/// Gives every group its size. A group recreates a stopped or deleted instance with the same name
/// (docs, "About repairing VMs").
pub(crate) fn reconcile(state: &mut State) {
    let idle = state
        .all("instanceGroupManagers")
        .filter(|(key, _)| !state.hidden.busy.contains(*key));
    for (key, manager) in idle
        .map(|(key, manager)| (key.clone(), manager.clone()))
        .collect::<Vec<_>>()
    {
        let size = usize::try_from(number(&manager["targetSize"])).unwrap_or_default();
        let mut names = state.hidden.managed.remove(&key).unwrap_or_default();
        names.retain(|name| !state.hidden.leaving.contains_key(name));
        // When the group shrinks, instances that do not exist yet are removed first.
        names.sort_by_key(|name| !state.objects.contains_key(name));
        for surplus in names.split_off(size.min(names.len())) {
            release(state, &manager, &surplus, "DELETING");
        }
        let base = format!(
            "{}/instances/{}",
            scope_of(&key),
            text(&manager["baseInstanceName"])
        );
        names.resize_with(size, || {
            format!(
                "{base}-{:04x}",
                state.number().wrapping_mul(40_503) & 0xffff
            )
        });
        for name in &names {
            match state.objects.get(name) {
                None => launch(state, &manager, name),
                Some(instance) if instance["status"] == "TERMINATED" => {
                    instances::delete(state, name);
                }
                Some(_) => {}
            }
        }
        state.hidden.managed.insert(key, names);
    }
}

fn launch(state: &mut State, manager: &Json, key: &str) {
    let zone = scope_of(key);
    let mut instance = follow(state, &manager["instanceTemplate"])["properties"].clone();
    instance["name"] = last_part(key).into();
    instance["machineType"] =
        format!("{zone}/machineTypes/{}", text(&instance["machineType"])).into();
    if let Some(disk_type) = instance.pointer_mut("/disks/0/initializeParams/diskType") {
        *disk_type = format!("{zone}/diskTypes/{}", text(disk_type)).into();
    }
    let origin = [("instance-template", "instanceTemplate"), ("created-by", "selfLink")]
        .map(|(key, field)| json!({ "key": key, "value": format!("projects/{PROJECT_NUMBER}/{}", key_of(&manager[field])) }));
    instance["metadata"]["items"] = items(&instance["metadata"]["items"])
        .iter()
        .cloned()
        .chain(origin)
        .collect();
    if let Err(Refusal {
        reason, message, ..
    }) = resources::insert(state, key, instance, instances::create)
    {
        state.hidden.launch_errors.insert(
            key.to_owned(),
            json!({ "code": reason, "message": message }),
        );
    } else {
        state.hidden.launch_errors.remove(key);
        state
            .hidden
            .members
            .insert((key_of(&manager["instanceGroup"]).to_owned(), key.to_owned()));
    }
}

/// Also lists instances that do not exist yet (discovery document, `ManagedInstance`).
pub(super) fn instances(state: &State, key: &str) -> Outcome<Vec<Json>> {
    let manager = state.get(key)?;
    let hidden = &state.hidden;
    let is_missing =
        |name: &&String| !state.objects.contains_key(*name) && !hidden.leaving.contains_key(*name);
    let names = state.members(key_of(&manager["instanceGroup"])).chain(
        hidden
            .managed
            .get(key)
            .into_iter()
            .flatten()
            .filter(is_missing),
    );
    let describe = |name: &String| {
        let instance = state.objects.get(name).unwrap_or(&Json::Null);
        let action = hidden
            .leaving
            .get(name)
            .copied()
            .unwrap_or(match text(&instance["status"]) {
                "RUNNING" => "NONE",
                "" | "PROVISIONING" => "CREATING",
                _ => "RECREATING",
            });
        let template = instances::metadata(instance, "instance-template")
            .splitn(3, '/')
            .nth(2);
        json!({
            "instance": link(name), "name": last_part(name), "id": instance["id"], "instanceStatus": instance["status"],
            "currentAction": action, "version": { "instanceTemplate": link(template.unwrap_or(key_of(&manager["instanceTemplate"]))) },
            "lastAttempt": hidden.launch_errors.get(name).map(|error| json!({ "errors": { "errors": [error] } })),
        })
    };
    Ok(names.map(describe).collect())
}

pub(super) fn errors(state: &State, key: &str) -> Outcome<Vec<Json>> {
    let error = |it: &Json| {
        Some(json!({ "error": it.pointer("/lastAttempt/errors/errors/0")?, "timestamp": now() }))
    };
    Ok(instances(state, key)?.iter().filter_map(error).collect())
}

/// Returns the fields that follow from the group and its instances.
pub(super) fn status(state: &State, key: &str) -> Json {
    let (Ok(manager), Ok(instances)) = (state.get(key), instances(state, key)) else {
        return Json::Null;
    };
    let mut actions = json!({ "none": 0 });
    for instance in &instances {
        let count = &mut actions[text(&instance["currentAction"]).to_lowercase()];
        *count = (number(count) + 1).into();
    }
    json!({
        "status": { "isStable": actions == json!({ "none": manager["targetSize"] }) }, "currentActions": actions,
        "namedPorts": follow(state, &manager["instanceGroup"])["namedPorts"],
    })
}
