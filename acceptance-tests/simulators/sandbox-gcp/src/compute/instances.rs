//! Instances. `TERMINATED` means stopped, and everyone who can read an instance gets its user data
//! (discovery document).

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use sandbox_core::instance_host::{Instance, Platform, UserData};
use sandbox_core::json::{fields, items, merge, set_defaults, text};
use serde_json::{Value as Json, json};

use super::links::{follow, key_of, link};
use super::resources::{self, check_fingerprint};
use super::{addresses, catalog, disks, networks};
use crate::iam::accounts;
use crate::state::{State, scope_of};
use crate::wire::{
    Outcome, PROJECT, Refusal, check_labels, fingerprint, is_name, last_part, require,
};

pub(crate) fn metadata<'a>(instance: &'a Json, key: &str) -> &'a str {
    items(&instance["metadata"]["items"])
        .iter()
        .find(|item| item["key"] == key)
        .map_or("", |item| text(&item["value"]))
}

/// Returns the labels, and the tags that the provider keeps in the metadata.
pub(crate) fn tags(object: &Json) -> BTreeMap<String, String> {
    let own = metadata(object, "inferadb-tags")
        .parse::<Json>()
        .unwrap_or_default();
    fields(&object["labels"])
        .chain(fields(&own))
        .map(|(key, value)| (key.clone(), text(value).to_owned()))
        .collect()
}

fn user_data(instance: &Json) -> UserData {
    UserData::new(metadata(instance, "user-data").as_bytes())
}

fn account(instance: &Json) -> Option<String> {
    let account = &instance["serviceAccounts"][0];
    account["email"]
        .as_str()
        .filter(|_| !items(&account["scopes"]).is_empty())
        .map(str::to_owned)
}

fn is_spot(instance: &Json) -> bool {
    instance["scheduling"]["provisioningModel"] == "SPOT"
}

/// Checks what instances and templates share (discovery document, `Metadata`, `Tags` and
/// `Scheduling`).
pub(super) fn check_properties(instance: &Json) -> Outcome<()> {
    let mut keys = BTreeSet::new();
    let mut total = 0;
    for item in items(&instance["metadata"]["items"]) {
        let key = text(&item["key"]);
        let size = text(&item["value"]).len();
        let is_valid = (1..128).contains(&key.len())
            && key
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || "-_".contains(it));
        require(
            is_valid && keys.insert(key),
            &format!("The metadata key '{key}' is invalid or repeated."),
        )?;
        total += key.len() + size;
        if size > 256 << 10 || total >= 512 << 10 {
            return Err(Refusal::new(
                413,
                "fieldSizeTooLarge",
                format!("The value of the metadata key '{key}' is too large."),
            ));
        }
    }
    let tags = items(&instance["tags"]["items"]);
    require(
        tags.len() <= 64 && tags.iter().all(|tag| is_name(text(tag))),
        "Tags must comply with RFC 1035.",
    )?;
    let scheduling = &instance["scheduling"];
    let keeps_running =
        scheduling["automaticRestart"] == true || scheduling["onHostMaintenance"] == "MIGRATE";
    require(
        !(is_spot(instance) && keeps_running),
        "Spot VMs can neither restart automatically nor migrate.",
    )?;
    require(
        items(&instance["networkInterfaces"]).len() == 1,
        "Instances in the sandbox have one network interface.",
    )?;
    require(
        items(&instance["disks"]).len() == 1 && instance["disks"][0]["boot"] == true,
        "The sandbox needs one boot disk.",
    )?;
    check_labels(&instance["labels"])
}

fn check_account(state: &State, instance: &Json) -> Outcome<()> {
    let unknown = instance["serviceAccounts"][0]["email"]
        .as_str()
        .filter(|email| !accounts::is_known(state, email));
    let message = |email| format!("The resource '{email}' of type 'serviceAccount' was not found.");
    unknown.map_or(Ok(()), |email| {
        Err(Refusal::late(
            400,
            "EXTERNAL_RESOURCE_NOT_FOUND",
            message(email),
        ))
    })
}

/// Checks that the machine type exists, fits the boot disk and is available.
fn check_machine(state: &State, zone: &str, instance: &Json) -> Outcome<()> {
    let wanted = key_of(&instance["machineType"]);
    let machine = catalog::machine_types(zone)
        .into_iter()
        .find(|it| key_of(&it["selfLink"]) == wanted);
    let machine = machine.ok_or_else(|| {
        Refusal::invalid(format!(
            "Machine type '{wanted}' does not exist in '{zone}'."
        ))
    })?;
    let disk = &instance["disks"][0]["initializeParams"];
    let image = follow(state, &disk["sourceImage"]);
    let is_arm = |json: &Json| json["architecture"] == "ARM64";
    require(
        is_arm(&machine) == is_arm(image),
        "The boot disk's architecture is not compatible with the machine type.",
    )?;
    // Docs, "General-purpose machine family".
    let is_new = text(&machine["name"]).starts_with("n4-");
    require(
        is_new == text(&disk["diskType"]).contains("hyperdisk"),
        "The disk type cannot be used by this machine type.",
    )?;
    let has = |feature: &str| {
        items(&image["guestOsFeatures"])
            .iter()
            .any(|it| it["type"] == feature)
    };
    require(
        has("GVNIC") || !(is_new || is_arm(&machine)),
        "The machine type needs an image with the feature GVNIC.",
    )?;
    require(
        has("UEFI_COMPATIBLE") || instance["shieldedInstanceConfig"].is_null(),
        "Shielded VM needs a UEFI-compatible disk.",
    )?;
    if is_spot(instance) && !state.config.has_spot_capacity {
        let message = format!(
            "The zone '{zone}' does not have enough resources available to fulfill the request."
        );
        return Err(Refusal::late(503, "ZONE_RESOURCE_POOL_EXHAUSTED", message));
    }
    Ok(())
}

pub(super) fn create(state: &mut State, key: &str, instance: &mut Json) -> Outcome<()> {
    let zone = scope_of(key);
    // As in projects with global internal DNS names (docs).
    if let Some((other, _)) = state
        .all("instances")
        .find(|(other, _)| last_part(other) == last_part(key))
    {
        return Err(Refusal::exists(other));
    }
    check_properties(instance)?;
    check_machine(state, zone, instance)?;
    check_account(state, instance)?;
    let interface = &mut instance["networkInterfaces"][0];
    let private_ip = addresses::internal(state, key, &interface["subnetwork"])?;
    let network = &follow(state, &interface["subnetwork"])["network"];
    merge(
        interface,
        &json!({ "name": "nic0", "network": network, "networkIP": private_ip }),
    );

    // Responses do not have `initializeParams`, so only the disk names its image and type.
    let parameters = instance["disks"][0]["initializeParams"].take();
    let name = parameters["diskName"].as_str().unwrap_or(last_part(key));
    let disk = json!({
        "name": name, "sizeGb": parameters["diskSizeGb"], "type": parameters["diskType"], "labels": parameters["labels"],
        "sourceImage": parameters["sourceImage"], "diskEncryptionKey": instance["disks"][0]["diskEncryptionKey"],
    });
    let disk_key = format!("{zone}/disks/{name}");
    let image = key_of(&parameters["sourceImage"]).to_owned();
    resources::insert(state, &disk_key, disk, disks::disk)?;
    set_defaults(
        &mut instance["disks"][0],
        &json!({ "source": link(&disk_key), "autoDelete": false, "type": "PERSISTENT" }),
    );
    set_defaults(
        &mut instance["scheduling"],
        &json!({ "provisioningModel": "STANDARD" }),
    );
    (
        instance["metadata"]["fingerprint"],
        instance["tags"]["fingerprint"],
    ) = (fingerprint(), fingerprint());
    (instance["machineType"], instance["status"]) = (
        link(key_of(&instance["machineType"])).into(),
        "PROVISIONING".into(),
    );
    state.later(key, move |state, key| boot(state, key, private_ip, &image));
    Ok(())
}

/// Makes an instance run. It gets another external address each time (docs, "Ephemeral IP
/// addresses").
fn power_on(instance: &mut Json) -> Option<Ipv4Addr> {
    let offset = if instance["status"] == "PROVISIONING" {
        100
    } else {
        50
    };
    instance["status"] = "RUNNING".into();
    let [_, second, third, fourth] = text(&instance["networkInterfaces"][0]["networkIP"])
        .parse::<Ipv4Addr>()
        .ok()?
        .octets();
    let address = Ipv4Addr::new(127, second.wrapping_add(offset), third, fourth);
    instance.pointer_mut("/networkInterfaces/0/accessConfigs/0")?["natIP"] = json!(address);
    Some(address)
}

fn boot(state: &mut State, key: &str, private_ip: Ipv4Addr, image: &str) {
    let Some(instance) = state
        .objects
        .get_mut(key)
        .filter(|it| it["status"] == "PROVISIONING")
    else {
        return;
    };
    let public_ip = power_on(instance);
    let instance = instance.clone();
    if state.config.runs_nodes
        && !networks::reaches_internet(state, &instance["networkInterfaces"][0])
    {
        state.violations.push(format!(
            "`{key}` cannot pull images: it has neither an external address nor Cloud NAT"
        ));
    }
    // The images are not signed for Secure Boot.
    let disk = state
        .hidden
        .images
        .get(image)
        .filter(|_| instance["shieldedInstanceConfig"]["enableSecureBoot"] != true);
    let (Some(disk), zone) = (disk, last_part(scope_of(key))) else {
        return;
    };
    state.host.started(Instance {
        platform: Platform::Gcp,
        instance_id: last_part(key).to_owned(),
        private_ip,
        public_ip,
        private_dns_name: format!("{}.{zone}.c.{PROJECT}.internal", last_part(key)),
        user_data: user_data(&instance),
        image_id: image.to_owned(),
        image_name: last_part(image).to_owned(),
        talos_version: Some(disk.talos.clone()),
        schematic: Some(disk.schematic.clone()),
        region: catalog::region_of(scope_of(key)).to_owned(),
        zone: zone.to_owned(),
        instance_type: last_part(text(&instance["machineType"])).to_owned(),
        spot: is_spot(&instance),
        metadata_hop_limit: u8::MAX,
        instance_profile: account(&instance),
        tags: tags(&instance),
    });
}

pub(super) fn act(
    state: &mut State,
    key: &str,
    instance: &mut Json,
    verb: &str,
    body: &Json,
) -> Outcome<()> {
    let id = last_part(key).to_owned();
    let is_stopped = instance["status"] == "TERMINATED";
    match (verb, is_stopped) {
        ("setMetadata" | "setTags", _) => {
            let field = &mut instance[if verb == "setTags" {
                "tags"
            } else {
                "metadata"
            }];
            check_fingerprint(&field["fingerprint"], &body["fingerprint"])?;
            *field = json!({ "items": body["items"], "fingerprint": fingerprint() });
            check_properties(instance)?;
            state.host.user_data_changed(&id, user_data(instance));
        }
        ("setServiceAccount", _) => {
            require(
                is_stopped,
                "The instance must be stopped before the service account can be changed.",
            )?;
            instance["serviceAccounts"] = json!([body]);
            check_account(state, instance)?;
            state.host.profile_changed(&id, account(instance));
        }
        ("stop", false) => {
            instance["status"] = "STOPPING".into();
            instance
                .pointer_mut("/networkInterfaces/0/accessConfigs/0/natIP")
                .map(Json::take);
            state.host.stopped(&id);
            state.set_later(key, "status", "TERMINATED");
        }
        ("start", true) => {
            instance["status"] = "STAGING".into();
            state.later(key, move |state, key| {
                if let Some(instance) = state.objects.get_mut(key) {
                    state.host.restarted(&id, power_on(instance));
                }
            });
        }
        ("start" | "stop", _) => {}
        _ => return Err(Refusal::unsupported(verb)),
    }
    Ok(())
}

/// An instance that is being deleted is `STOPPING`, like one that is being stopped (docs, "Instance
/// life cycle").
pub(super) fn delete(state: &mut State, key: &str) {
    let Ok(instance) = state.get_mut(key) else {
        return;
    };
    instance["status"] = "STOPPING".into();
    let disk = instance["disks"][0].clone();
    if disk["autoDelete"] == true {
        resources::delete(state, key_of(&disk["source"]));
    }
    tokio::spawn(state.host.terminated(last_part(key)));
    resources::delete(state, key);
}
