//! Logs, messages, plans and attributes that are not sensitive never contain secrets.

use std::collections::{BTreeMap, BTreeSet};

use acceptance_macros::acceptance;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sandbox::ledger::Matcher;
use serde_json::Value as Json;
use terraform_driver::{Kind, process};
use tokio::sync::watch;

use crate::harness::assertions;
use crate::harness::aws;
use crate::harness::cloud::Cloud;
use crate::harness::world::World;

/// Paths of the secrets in a control-plane config.
const PLACES: &[&str] = &[
    "/machine/token",
    "/machine/ca/key",
    "/cluster/token",
    "/cluster/etcd/ca/key",
    "/DiscoveryIdentityConfig/clusterSecret",
    "/KubeAPIServerCAConfig/issuingCA/key",
    "/KubeAggregatorCAConfig/issuingCA/key",
    "/KubeEtcdEncryptionConfig/config/resources/0/providers/0/secretbox/keys/0/secret",
    "/KubeServiceAccountConfig/issuer/privateKey",
];

/// The first lines of an RSA key with 4,096 bits contain only its modulus (RFC 8017, A.1.2), which
/// is public and is in `oidc_documents`.
const MODULUS_LINES: usize = 10;

/// Returns all secrets in all encodings, by a name for failures.
fn needles(config: &Json) -> BTreeMap<String, String> {
    let mut needles = BTreeMap::new();
    for place in PLACES {
        let Some(raw) = config.pointer(place).and_then(Json::as_str) else {
            continue;
        };
        needles.insert(format!("{place}, raw"), raw.to_owned());
        needles.insert(
            format!("{place}, base64"),
            STANDARD.encode(raw).trim_end_matches('=').to_owned(),
        );
        // Keys are PEM, some of them in base64. Logs can break lines, so search for single lines
        // and for the whole body.
        let decoded = STANDARD
            .decode(raw)
            .ok()
            .and_then(|bytes| String::from_utf8(bytes).ok());
        let pem = decoded.unwrap_or_else(|| raw.to_owned());
        if !pem.starts_with("-----") {
            continue;
        }
        let body: Vec<&str> = pem
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty() && !line.starts_with("-----"))
            .collect();
        let public = if pem.contains("RSA PRIVATE KEY") {
            MODULUS_LINES
        } else {
            0
        };
        for (number, line) in body
            .iter()
            .enumerate()
            .skip(public)
            .filter(|(_, line)| line.len() >= 32)
        {
            needles.insert(
                format!("{place}, line {number} of the PEM body"),
                (*line).to_owned(),
            );
        }
        needles.insert(format!("{place}, PEM body"), body.concat());
    }
    needles
}

/// Asserts that a text contains none of the secrets.
fn assert_contains_none(name: &str, text: &str, needles: &BTreeMap<String, String>) {
    assert!(!text.is_empty(), "`{name}` is empty");
    let leaked: Vec<&String> = needles
        .iter()
        .filter(|(_, needle)| text.contains(needle.as_str()))
        .map(|(place, _)| place)
        .collect();
    assert!(leaked.is_empty(), "`{name}` contains {leaked:?}");
}

/// Removes the values that `show -json` marks as sensitive.
fn without_sensitive(values: &Json, sensitive: &Json) -> Json {
    match (values, sensitive) {
        (_, Json::Bool(true)) => Json::Null,
        (Json::Object(fields), Json::Object(marks)) => fields
            .iter()
            .map(|(name, value)| {
                (
                    name.clone(),
                    without_sensitive(value, marks.get(name).unwrap_or(&Json::Null)),
                )
            })
            .collect(),
        (Json::Array(items), Json::Array(marks)) => items
            .iter()
            .enumerate()
            .map(|(index, item)| without_sensitive(item, marks.get(index).unwrap_or(&Json::Null)))
            .collect(),
        _ => values.clone(),
    }
}

async fn does_not_leak_secrets(kind: Kind) {
    let world = World::start().await;
    let configuration = world.cluster();
    let mut workspace = world.workspace(kind, &configuration);
    workspace.set("TF_LOG", "TRACE");
    let mut texts: Vec<(String, String)> = Vec::new();

    // An interrupted apply.
    let (terraform, mut started) = watch::channel(None);
    world
        .ledger()
        .on_answer(Matcher::talos("Bootstrap"), false, move |_| async move {
            let terraform: u32 = started.wait_for(Option::is_some).await.unwrap().unwrap();
            process::interrupt_group(terraform).unwrap();
        });
    let run = workspace
        .start(&["apply", "-json", "-auto-approve"])
        .unwrap();
    terraform.send(Some(run.process())).unwrap();
    let interrupted = run.finish(workspace.limit()).await.unwrap();
    assert_ne!(interrupted.code, Some(0), "{}", interrupted.report());
    // An apply that resumes it, and reads the secrets from the user data.
    let finished = workspace.apply().await.unwrap().succeeds();
    // An update, and an invalid patch.
    let patch = |patch: &str| {
        configuration
            .clone()
            .with_cluster(|it| it.extra = format!("config_patches = [yamlencode({patch})]"))
    };
    workspace
        .write(
            "main.tf",
            &patch("{ machine = { sysctls = { \"vm.max_map_count\" = \"262144\" } } }").hcl(),
        )
        .unwrap();
    let plan = workspace.plan().await.unwrap().has_changes();
    let mut plan_json = workspace.run(&["show", "-json", "plan"]).await.unwrap();
    texts.push((
        "plan as JSON".to_owned(),
        std::mem::take(&mut plan_json.stdout),
    ));
    let changed = workspace.apply_plan().await.unwrap().succeeds();
    workspace
        .write("main.tf", &patch("{ machine = { sysctl = {} } }").hcl())
        .unwrap();
    let refused = workspace.plan().await.unwrap().fails();
    for outcome in [interrupted, finished, plan, plan_json, changed, refused] {
        texts.push((
            format!("output of `{}`", outcome.command),
            format!("{} ", outcome.stdout),
        ));
        assert!(
            outcome.stderr.contains("[TRACE]"),
            "`{}` logs at TRACE",
            outcome.command
        );
        texts.push((format!("log of `{}`", outcome.command), outcome.stderr));
    }
    workspace.unset("TF_LOG");
    let state = workspace.show_state().await.unwrap();
    for resource in state["values"]["root_module"]["resources"]
        .as_array()
        .unwrap()
    {
        let open = without_sensitive(&resource["values"], &resource["sensitive_values"]);
        texts.push((
            format!("attributes of {}", resource["address"]),
            open.to_string(),
        ));
    }

    if world.cloud() == Cloud::Gcp {
        assert_eq!(
            world.gcp().instances_with_user_data(),
            Vec::<String>::new(),
            "viewers of the project can read user data"
        );
    }
    let configs: Vec<String> = match (world.cloud(), world.nodes()) {
        (Cloud::Aws, _) => aws::machine_configs(&world).await.into_values().collect(),
        (_, Some(nodes)) => nodes.configs(),
        // The configs of real nodes are not available here.
        (_, None) => return,
    };
    let control_planes: Vec<Json> = configs
        .iter()
        .map(|config| assertions::parsed_config(config))
        .filter(|config| config["machine"]["type"] == "controlplane")
        .collect();
    assert!(control_planes.len() >= 3);
    let needles = needles(&control_planes[0]);
    let with_secrets: BTreeSet<&str> = needles
        .keys()
        .filter_map(|name| name.split(',').next())
        .collect();
    assert!(
        with_secrets.len() >= 9,
        "a bundle has more secrets than {with_secrets:?}"
    );
    for (name, text) in &texts {
        assert_contains_none(name, text, &needles);
    }
    // Verify that the search works.
    let needle_config = configs
        .iter()
        .find(|config| config.contains("controlplane"))
        .unwrap();
    assert!(
        needles
            .values()
            .any(|needle| needle_config.contains(needle.as_str()))
    );
    workspace.write("main.tf", &configuration.hcl()).unwrap();
    workspace.destroy().await.unwrap().succeeds();
}

#[acceptance(docker, slow)]
async fn does_not_leak_secrets_on_docker(kind: Kind) {
    does_not_leak_secrets(kind).await;
}

#[acceptance(every_cloud)]
async fn does_not_leak_secrets_in_the_sandbox(kind: Kind) {
    does_not_leak_secrets(kind).await;
}
