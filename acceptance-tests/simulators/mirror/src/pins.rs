//! Finds what a repository pins in its built objects, without the plugin's code for downloads.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use test_support::{built, program};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Pin {
    Kubernetes {
        url: String,
    },
    Flux {
        url: String,
    },
    Definition {
        url: String,
    },
    OciChart {
        url: String,
        version: String,
    },
    IndexedChart {
        url: String,
        name: String,
        version: String,
    },
}

pub(crate) fn read(repository: &Path, cache: &Path) -> Vec<Pin> {
    let settings = fs::read_to_string(repository.join(".flux-inferadb.yaml")).unwrap();
    let settings: Value = serde_saphyr::from_str(&settings).unwrap();
    let mut pins = vec![kubernetes(text(&settings["schemas"]["kubernetes"]))];
    for cluster in list(&build(repository, cache)["clusters"]) {
        let objects: Vec<&Value> = list(&cluster["kustomizations"])
            .flat_map(|kustomization| list(&kustomization["objects"]))
            .collect();
        for object in &objects {
            let spec = &object["spec"];
            match text(&object["kind"]) {
                "FluxInstance" => pins.push(flux(text(&spec["distribution"]["version"]))),
                "HelmRelease" => pins.extend(chart(&objects, spec)),
                _ => {}
            }
        }
        for declared in list(&settings["schemas"]["crds"]) {
            let id: Vec<&str> = text(&declared["version-from"]).split('/').collect();
            let version = text(&spec_of(&objects, id[0], id[2])["ref"]["tag"]);
            pins.extend(list(&declared["urls"]).map(|url| Pin::Definition {
                url: text(url).replace("{version}", version),
            }));
        }
    }
    pins
}

fn build(repository: &Path, cache: &Path) -> Value {
    let output = Command::new(built("flux-inferadb"))
        .args(["build", "--output=json", "--releases=never"])
        .current_dir(repository)
        .env("KUSTOMIZE", program("kustomize"))
        .env("FLUX_INFERADB_CACHE", cache)
        .output()
        .unwrap();
    let messages = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{messages}");
    serde_json::from_slice(&output.stdout).unwrap()
}

fn kubernetes(version: &str) -> Pin {
    let (minor, _) = version.rsplit_once('.').unwrap();
    let repository = "https://raw.githubusercontent.com/kubernetes/kubernetes";
    let url = format!("{repository}/v{minor}.0/api/openapi-spec/swagger.json");
    Pin::Kubernetes { url }
}

fn flux(version: &str) -> Pin {
    let url = format!("https://github.com/fluxcd/flux2/releases/download/v{version}/install.yaml");
    Pin::Flux { url }
}

/// Returns the chart of a release, unless it is in Git.
fn chart(objects: &[&Value], release: &Value) -> Option<Pin> {
    let template = &release["chart"]["spec"];
    let reference = release.get("chartRef").unwrap_or(&template["sourceRef"]);
    let kind = text(&reference["kind"]);
    let source = spec_of(objects, kind, text(&reference["name"]));
    let url = text(&source["url"]).trim_end_matches('/').to_owned();
    match kind {
        "OCIRepository" => Some(Pin::OciChart {
            url,
            version: text(&source["ref"]["tag"]).to_owned(),
        }),
        "HelmRepository" => Some(Pin::IndexedChart {
            url,
            name: text(&template["chart"]).to_owned(),
            version: text(&template["version"]).to_owned(),
        }),
        _ => None,
    }
}

fn spec_of<'o>(objects: &[&'o Value], kind: &str, name: &str) -> &'o Value {
    let object = objects
        .iter()
        .find(|object| object["kind"] == kind && object["metadata"]["name"] == name);
    &object.unwrap_or_else(|| panic!("a cluster has no {kind} {name}"))["spec"]
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

#[track_caller]
fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
