//! Droplets and SSH keys. Names can repeat, and no call returns user data (OpenAPI document).

use std::net::Ipv4Addr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sandbox_core::instance_host::{Instance, Platform, UserData};
use serde_json::{Value as Json, json};

use super::{catalog, firewalls, tags, vpcs};
use crate::state::{Refusal, State, id_text, items, merge, require, text};

pub(super) fn create_ssh_key(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    let key = text(&body["public_key"])
        .strip_prefix("ssh-ed25519 ")
        .and_then(|key| STANDARD.decode(key).ok());
    require(
        key.is_some_and(|key| key.len() == 51 && &key[4..15] == b"ssh-ed25519"),
        "The sandbox accepts only valid Ed25519 keys",
    )?;
    require(
        state
            .all("ssh_key")
            .all(|other| other["public_key"] != body["public_key"]),
        "SSH Key is already in use on your account",
    )?;
    let key =
        json!({ "id": state.numeric_id(), "name": body["name"], "public_key": body["public_key"] });
    Ok(state.insert("ssh_key", key))
}

pub(super) fn create(state: &mut State, body: &Json) -> Result<Json, Refusal> {
    let region = catalog::region(&body["region"])?;
    let size = catalog::sizes(state)
        .into_iter()
        .find(|size| size["slug"] == body["size"]);
    let size = size.ok_or_else(|| Refusal::invalid("Size is not available in this region."))?;
    let image = state
        .get("image", &id_text(&body["image"]))
        .filter(|image| items(&image["regions"]).contains(&body["region"]));
    let image = image.cloned().ok_or_else(|| {
        Refusal::invalid("The image you specified is not available in this region.")
    })?;
    // Custom images have no root password (docs).
    let keys = items(&body["ssh_keys"]);
    require(
        !keys.is_empty()
            && keys
                .iter()
                .all(|key| state.get("ssh_key", &id_text(key)).is_some()),
        "Please use an SSH key.",
    )?;
    require(
        text(&body["user_data"]).len() <= 64 << 10,
        "User data is too large.",
    )?;
    require(
        body["public_networking"] != false,
        "The sandbox has no private Droplets, on which Talos has no network",
    )?;
    let has_room = state
        .config
        .droplet_limit
        .is_none_or(|limit| state.all("droplet").count() < limit);
    require(
        has_room,
        "creating this/these droplet(s) will exceed your droplet limit",
    )?;
    let tags = items(&body["tags"])
        .iter()
        .map(|name| Ok(tags::ensure(state, name)?["name"].take()));
    let tags = tags.collect::<Result<Vec<_>, Refusal>>()?;

    let id = state.numeric_id();
    let instance = instance(state, id, body, &image)?;
    state.after(state.config.creation_time("droplet"), move |state| {
        boot(state, instance);
    });
    let droplet = json!({
        "id": id, "name": body["name"], "status": "new", "locked": true, "created_at": "2026-01-01T00:00:00Z",
        "memory": size["memory"], "vcpus": size["vcpus"], "disk": size["disk"], "size_slug": size["slug"], "size": size,
        "image": image, "region": region, "vpc_uuid": body["vpc_uuid"], "networks": { "v4": [] }, "tags": tags,
        "features": [], "backup_ids": [], "next_backup_window": null, "snapshot_ids": [], "volume_ids": [],
    });
    Ok(state.insert("droplet", droplet))
}

fn instance(state: &mut State, id: u32, body: &Json, image: &Json) -> Result<Instance, Refusal> {
    let block = vpcs::range(vpcs::of_member(state, body)?);
    let private_ip = block
        .and_then(|block| block.hosts().nth(state.number() as usize))
        .ok_or_else(|| Refusal::invalid("The VPC has no free address."))?;
    let [first, second, third, fourth] = private_ip.octets();
    let (schematic, talos_version) = state
        .image_contents
        .get(&id_text(&image["id"]))
        .cloned()
        .unzip();
    // The nodes record their availability by pool.
    let pool = items(&body["tags"])
        .iter()
        .find_map(|tag| Some(text(tag).split_once(":pool:0:")?.1));
    Ok(Instance {
        platform: Platform::DigitalOcean,
        instance_id: id.to_string(),
        private_ip,
        public_ip: Some(Ipv4Addr::new(
            first,
            second.wrapping_add(100),
            third,
            fourth,
        )),
        private_dns_name: text(&body["name"]).to_owned(),
        user_data: UserData::new(text(&body["user_data"]).as_bytes()),
        image_id: id_text(&image["id"]),
        image_name: text(&image["name"]).to_owned(),
        talos_version,
        schematic,
        region: text(&body["region"]).to_owned(),
        zone: String::new(),
        instance_type: String::new(),
        spot: false,
        metadata_hop_limit: u8::MAX,
        instance_profile: None,
        tags: pool
            .map(|pool| ("inferadb.com/pool".to_owned(), pool.to_owned()))
            .into_iter()
            .collect(),
    })
}

fn boot(state: &mut State, instance: Instance) {
    if state.config.failing_kind == Some("droplet") {
        // The Droplet disappears after a delay, so that clients see it before it fails.
        state.after(state.config.change_time * 20, |state| {
            drop(state.objects.remove(&("droplet", instance.instance_id)));
        });
        return;
    }
    let Ok(droplet) = state.get_mut("droplet", &instance.instance_id) else {
        return;
    };
    let addresses = json!([{ "type": "public", "ip_address": instance.public_ip }, { "type": "private", "ip_address": instance.private_ip }]);
    merge(
        droplet,
        &json!({ "status": "active", "locked": false, "networks": { "v4": addresses } }),
    );
    let droplet = droplet.clone();
    // Custom images need DHCP (docs), and Talos pulls images.
    if [("udp", 67), ("tcp", 443)]
        .into_iter()
        .all(|port| firewalls::allows_outbound(state, &droplet, port))
    {
        state.host.started(instance);
    }
}

/// A Droplet has one action at a time (Terraform provider).
fn lock<'s>(state: &'s mut State, id: &str) -> Result<&'s Json, Refusal> {
    let droplet = state.get_mut("droplet", id)?;
    require(
        droplet["locked"] == false,
        "Droplet already has a pending event.",
    )?;
    droplet["locked"] = true.into();
    Ok(droplet)
}

pub(super) fn act(state: &mut State, id: &str, body: &Json) -> Result<Json, Refusal> {
    require(
        ["power_on", "power_off"].contains(&text(&body["type"])),
        "The sandbox does not have this action",
    )?;
    let status = if body["type"] == "power_on" {
        "active"
    } else {
        "off"
    };
    require(
        state.get_mut("droplet", id)?["status"] != status,
        "Droplet already has this status.",
    )?;
    let public_ip = text(&lock(state, id)?["networks"]["v4"][0]["ip_address"])
        .parse()
        .ok();
    if status == "off" {
        state.host.stopped(id);
    } else {
        state.host.restarted(id, public_ip);
    }
    state.complete_later(
        "droplet",
        id.to_owned(),
        json!({ "status": status, "locked": false }),
    );
    Ok(json!({ "id": state.numeric_id(), "status": "in-progress", "type": body["type"] }))
}

pub(super) fn delete(state: &mut State, id: &str, _: &Json) -> Result<Json, Refusal> {
    lock(state, id)?;
    tokio::spawn(state.host.terminated(id));
    let id = id.to_owned();
    state.after(state.config.change_time, move |state| {
        drop(state.remove("droplet", &id));
    });
    Ok(Json::Null)
}
