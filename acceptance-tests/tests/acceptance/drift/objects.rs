//! The objects of each simulator in one form. The provider's tags of a machine are a map, which is
//! `Tags` on AWS and `providerTags` elsewhere.

use std::collections::BTreeMap;

use sandbox::gcp::PROJECT;
use serde_json::{Value as Json, json};

use crate::harness::cloud::Cloud;
use crate::harness::world::World;

const AWS: &str = "acceptance-tests/tests/acceptance/drift/aws_objects.py";
const PROVIDER_TAGS: &str = "providerTags";

#[derive(Clone, Debug)]
pub(super) struct Object {
    /// Ends with `KIND/ID`.
    pub(super) key: String,
    /// As in the tables of exceptions.
    pub(super) kind: String,
    pub(super) fields: Json,
}

pub(super) type Objects = BTreeMap<String, Object>;

impl Object {
    pub(super) fn id(&self) -> &str {
        self.key.rsplit('/').next().unwrap()
    }

    pub(super) fn is_machine(&self) -> bool {
        ["droplet", "instance", "instances"].contains(&self.kind.as_str())
    }

    /// Returns words that `drift` has only if this object was changed.
    pub(super) fn label(&self) -> String {
        let noun = match self.kind.as_str() {
            "firewall" => return "the firewall of the nodes".to_owned(),
            "api_balancer" => {
                return "API load balancer has other".to_owned();
            }
            "load_balancer" => return "ingress load balancer has other".to_owned(),
            "providers" => return "the provider of workload".to_owned(),
            // These kinds share their names.
            "backendServices" => "service `",
            "forwardingRules" => "rule `",
            "healthChecks" => "check `",
            "securityPolicies" => "policy `",
            "targetTcpProxies" => "proxy `",
            "instanceGroups" | "secrets" | "workloadIdentityPools" => return self.key.clone(),
            "instance-profile" => "profile `",
            "role" => "role `",
            "instance" => "instance `",
            _ => "",
        };
        format!("{noun}{}`", self.id())
    }
}

fn tags_item(instance: &mut Json) -> &mut Json {
    let mut items = instance["metadata"]["items"]
        .as_array_mut()
        .unwrap()
        .iter_mut();
    &mut items.find(|item| item["key"] == "inferadb-tags").unwrap()["value"]
}

fn decode(key: &str, mut fields: Json) -> Object {
    let mut kind = key.rsplit('/').nth(1).unwrap();
    match kind {
        "b" => kind = "buckets",
        "bucket" if !key.contains("backup") || key.contains("-backup-store-") => {
            kind = "internal-bucket";
        }
        "load_balancer" if fields["name"].as_str().unwrap().ends_with("api") => {
            kind = "api_balancer";
        }
        "secrets" if key.contains("-node-") => kind = "nodeSecrets",
        "instanceGroups" if key.contains("--") => kind = "poolGroups",
        "instances" => {
            fields[PROVIDER_TAGS] = tags_item(&mut fields)
                .take()
                .as_str()
                .unwrap()
                .parse()
                .unwrap();
            if key.contains("--") {
                kind = "poolInstances";
            }
        }
        "droplet" => {
            let tags: Vec<String> = serde_json::from_value(fields["tags"].take()).unwrap();
            let (own, others): (Vec<_>, Vec<_>) = tags
                .into_iter()
                .partition(|tag| tag.split(':').count() == 5);
            fields["tags"] = others.into();
            fields[PROVIDER_TAGS] = own
                .iter()
                .map(|tag| (tag.split(':').nth(2).unwrap(), tag.as_str()))
                .collect();
        }
        _ => {}
    }
    Object {
        key: key.to_owned(),
        kind: kind.to_owned(),
        fields,
    }
}

fn encode(object: &Object) -> Json {
    let mut fields = object.fields.clone();
    match fields.as_object_mut().unwrap().remove(PROVIDER_TAGS) {
        Some(Json::Object(tags)) if object.kind == "droplet" => fields["tags"]
            .as_array_mut()
            .unwrap()
            .extend(tags.into_values()),
        Some(tags) => *tags_item(&mut fields) = tags.to_string().into(),
        None => {}
    }
    fields
}

/// Calls a function of `aws_objects.py`, and waits until reads show its changes.
async fn on_aws(world: &World, function: &str, arguments: Json) -> Json {
    let call =
        format!("print(json.dumps({function}(*json.loads(r'''{arguments}''')), default=str))");
    world.aws().settle().await;
    let module = std::fs::read_to_string(test_support::repository().join(AWS)).unwrap();
    let result = world.run_boto3(&format!("{module}\n{call}")).await;
    world.aws().settle().await;
    result.parse().unwrap()
}

pub(super) async fn read(world: &World) -> Objects {
    let documents = match world.cloud() {
        Cloud::DigitalOcean => world.digitalocean().documents(),
        Cloud::Gcp => world.gcp().documents(),
        _ => serde_json::from_value(on_aws(world, "read", json!([])).await).unwrap(),
    };
    documents
        .into_iter()
        .map(|(key, fields)| (key.clone(), decode(&key, fields)))
        .collect()
}

/// Changes objects. Returns by key why the cloud has refused a change.
pub(super) async fn write(
    world: &World,
    current: &Objects,
    changed: &[Object],
) -> BTreeMap<String, String> {
    if world.cloud() == Cloud::Aws && !changed.is_empty() {
        let changes = changed
            .iter()
            .map(|new| json!([new.key, current[&new.key].fields, new.fields]));
        return serde_json::from_value(on_aws(world, "write", changes.collect()).await).unwrap();
    }
    for object in changed {
        match world.cloud() {
            Cloud::Gcp => world.gcp().put_document(&object.key, encode(object)),
            _ => world
                .digitalocean()
                .put_document(&object.key, encode(object))
                .unwrap(),
        }
    }
    BTreeMap::new()
}

/// Deletes an object through the API. Returns `false` if that refuses, because it is in use.
pub(super) async fn delete(world: &World, object: &Object) -> bool {
    let Object { key, kind, fields } = object;
    let id = object.id();
    let digitalocean = |path: &str| {
        world
            .digitalocean()
            .call("DELETE", &format!("/v2/{path}/{id}"), &Json::Null)
    };
    let gcp = |start: &str| {
        world
            .gcp()
            .call("DELETE", &format!("{start}{key}"), &Json::Null)
    };
    let result = match (world.cloud(), kind.as_str()) {
        (Cloud::Aws, _) => return on_aws(world, "delete", json!([key, fields])).await == true,
        (Cloud::Gcp, "buckets") => gcp("/storage/v1/"),
        (Cloud::Gcp, "rrsets") => {
            let zone = "managedZones/inferadb-com-public";
            world.gcp().call(
                "POST",
                &format!("/dns/v1/projects/{PROJECT}/{zone}/changes"),
                &json!({ "deletions": [fields] }),
            )
        }
        (Cloud::Gcp, _) if fields["selfLink"].is_string() => gcp(""),
        (Cloud::Gcp, _) => gcp(&format!("/v1/projects/{PROJECT}/")),
        (_, "bucket") => {
            world.digitalocean().delete_bucket(id);
            return true;
        }
        (_, "domain_record") => digitalocean("domains/inferadb.com/records"),
        (_, "ssh_key") => digitalocean("account/keys"),
        _ => digitalocean(&format!("{kind}s")),
    };
    result.is_ok()
}

/// Creates machines that the provider has not created, with the tags of these.
pub(super) async fn add_foreign_machines(world: &World, mut machines: Vec<Object>) {
    if world.cloud() == Cloud::Aws {
        on_aws(
            world,
            "launch",
            machines.into_iter().map(|it| it.fields).collect(),
        )
        .await;
        return;
    }
    for (number, machine) in (900..).zip(&mut machines) {
        let original = machine.id().to_owned();
        if world.cloud() == Cloud::Gcp {
            let name = format!("billing-{number}");
            machine.key = machine.key.replace(&original, &name);
            machine.fields = machine
                .fields
                .to_string()
                .replace(&original, &name)
                .parse()
                .unwrap();
            machine.fields["disks"] = json!([]);
        } else {
            // It keeps the name too.
            machine.key = format!("droplet/{number}");
            machine.fields["id"] = json!(number);
        }
    }
    write(world, &Objects::new(), &machines).await;
}

/// Creates a further firewall that opens a port of the nodes, on DigitalOcean or Google Cloud.
pub(crate) fn add_foreign_firewall(world: &World) {
    let find = |documents: BTreeMap<String, Json>, kind: &str| {
        documents
            .into_iter()
            .find(|(key, _)| key.contains(kind))
            .unwrap()
            .1
    };
    if world.cloud() == Cloud::Gcp {
        let rule = json!({
            "name": "open",
            "network": find(world.gcp().documents(), "/networks/")["selfLink"],
            "targetTags": find(world.gcp().documents(), "-from-nodes")["targetTags"],
            "allowed": [{ "IPProtocol": "tcp", "ports": ["50000"] }],
        });
        world.gcp().call("POST", "global/firewalls", &rule).unwrap();
        return;
    }
    let cloud = world.digitalocean();
    let everyone = json!({ "addresses": ["0.0.0.0/0"] });
    let firewall = json!({
        "name": "open",
        "tags": find(cloud.documents(), "firewall/")["tags"],
        "droplet_ids": [find(cloud.documents(), "droplet/")["id"]],
        "inbound_rules": [{ "protocol": "tcp", "ports": "50000", "sources": everyone }],
    });
    cloud.call("POST", "/v2/firewalls", &firewall).unwrap();
}
