//! The sources of a cluster: the branch of the user's repository, the revision of it that Terraform
//! has deployed, and the release.

use std::net::Ipv4Addr;

use clouds::ProviderType;
use inferadb_fleet::release;
use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use super::followers;
use super::kustomization::Variables;
use crate::cluster_file::ClusterFile;
use crate::environment::Environment;
use crate::error::Result;
use crate::names::CLUSTER_STATE;
use crate::settings::{PinnedRelease, Region};
use crate::yaml_edit;

/// A FluxInstance without `sync`. It ends with its list of patches.
pub(super) const INSTANCE_TEMPLATE: &str = "flux/templates/flux-instance.yaml.tmpl";

const WITHOUT_TLS: &str = "      - target:
          kind: OCIRepository
          name: flux-system
        patch: |
          - op: add
            path: /spec/insecure
            value: true
";

const ON_CONTROL_PLANE: &str = r#"      - target:
          kind: Deployment
        # Flux is an admin, and root on a worker must not get its tokens.
        patch: |
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: all
          spec:
            template:
              spec:
                nodeSelector:
                  node-role.kubernetes.io/control-plane: ""
                tolerations:
                  - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
"#;

const WITH_PRIVATE_CA: &str = r#"      - target:
          kind: Deployment
          name: source-controller
        # In an annotation, because Flux can need the CA to read the repository that would have the ConfigMap.
        patch: |
          apiVersion: apps/v1
          kind: Deployment
          metadata:
            name: source-controller
          spec:
            template:
              metadata:
                annotations:
                  inferadb.com/ca-certificates: CERTIFICATES
              spec:
                containers:
                  - name: manager
                    env:
                      - { name: SSL_CERT_DIR, value: /ca-certificates }
                    volumeMounts:
                      - { name: ca-certificates, mountPath: /ca-certificates, readOnly: true }
                volumes:
                  - name: ca-certificates
                    downwardAPI:
                      items:
                        - path: private.pem
                          fieldRef: { fieldPath: "metadata.annotations['inferadb.com/ca-certificates']" }
"#;

/// Returns the address of the registry that `bootstrap` starts on Docker. Nodes take addresses from
/// the start of the network.
pub(super) fn registry_address(region: &Region) -> Option<Ipv4Addr> {
    let address = region.cidr_block.broadcast().to_bits().saturating_sub(5);
    (region.cloud == ProviderType::Docker).then_some(Ipv4Addr::from_bits(address))
}

/// Returns the FluxInstance, which syncs the cluster's folder.
pub(super) fn instance(
    environment: &Environment,
    region: &Region,
    release: &Tree,
    cluster: &ClusterFile,
) -> Result<String> {
    let settings = environment.settings();
    let mut text = release.text(INSTANCE_TEMPLATE)?;
    // Only Slack gets Flux' events.
    if settings.alerts.as_ref().is_some_and(|alerts| alerts.slack) {
        let last = "    - helm-controller\n";
        text = text.replacen(last, &format!("{last}    - notification-controller\n"), 1);
    }
    if settings.profile.is_on_cloud() {
        text += ON_CONTROL_PLANE;
    }
    if let Some(certificates) = &settings.ca_certificates {
        text += &WITH_PRIVATE_CA.replace("CERTIFICATES", &json!(certificates).to_string());
    }
    let to_root = |comment: &str, patch: Json| {
        let target = json!({ "kind": "Kustomization", "name": "flux-system" });
        let item = yaml::emit(&json!([{ "target": target, "patch": yaml::emit(&patch) }]));
        let lines = item.lines().flat_map(|line| ["      ", line, "\n"]);
        format!("      # {comment}\n{}", lines.collect::<String>())
    };
    if environment.has_revision(region) {
        let operation =
            json!({ "op": "add", "path": "/spec/sourceRef/name", "value": release::REVISION });
        let comment = "This folder deploys with `terraform apply`, which moves that source.";
        text += &to_root(comment, json!([operation]));
    }
    let state = json!({ "kind": "ConfigMap", "name": CLUSTER_STATE });
    let mut variables = Vec::from_iter(cluster.has_both_roles().then_some(state));
    variables.extend(followers::sources(environment, region));
    if !variables.is_empty() {
        let comment = "Only the Kustomizations with a role or with `follows` get variables.";
        text += &to_root(comment, substitution(&variables));
    }
    if cluster.has_both_roles() {
        let reason = format!("`bootstrap` creates the first {CLUSTER_STATE}");
        let metadata =
            json!({ "name": "any", "annotations": { "waive.inferadb.com/order": reason } });
        let waiver = json!({ "apiVersion": "v1", "kind": "Any", "metadata": metadata });
        text += &to_root("The root needs a ConfigMap of its child.", waiver);
    }
    let path = environment.cluster_folder(region);
    let sync = if let Some(address) = registry_address(region) {
        text += WITHOUT_TLS;
        json!({
            "kind": own_kind(region),
            "url": format!("oci://{address}:5000/inferadb-deploy"),
            "ref": "dev",
            "path": path,
        })
    } else {
        json!({
            "kind": own_kind(region),
            "url": settings.git_url,
            "ref": "refs/heads/main",
            "path": path,
            "pullSecret": "flux-system",
        })
    };
    Ok(text + &yaml_edit::entry("sync", &sync, 2))
}

/// Returns the operations that let the root substitute, but only where a label asks for that.
fn substitution(sources: &[Json]) -> Json {
    let annotations = json!({ "kustomize.toolkit.fluxcd.io/substitute": "disabled" });
    let metadata = json!({ "name": "any", "annotations": annotations });
    let others = json!({
        "target": { "labelSelector": format!("!{},!{}", Variables::Role.label(), Variables::Tag.label()) },
        "patch": yaml::emit(&json!({ "apiVersion": "v1", "kind": "Any", "metadata": metadata })),
    });
    let post_build = json!({ "substituteStrategy": "Always", "substituteFrom": sources });
    json!([
        { "op": "add", "path": "/spec/postBuild", "value": post_build },
        { "op": "add", "path": "/spec/patches", "value": [others] },
    ])
}

/// Returns the kind of the source with the user's repository.
pub(super) fn own_kind(region: &Region) -> &'static str {
    match registry_address(region) {
        Some(_) => "OCIRepository",
        None => "GitRepository",
    }
}

pub(super) fn kind_of(release: &PinnedRelease) -> &'static str {
    match release.artifact() {
        Some(_) => "OCIRepository",
        None => "GitRepository",
    }
}

/// Returns the source `release`.
pub(super) fn release(release: &PinnedRelease) -> String {
    let mut spec = match release.artifact() {
        Some((url, digest)) => json!({"url": url, "ref": {"digest": digest}}),
        None => json!({"url": release.git, "ref": {"commit": release.commit}}),
    };
    spec["interval"] = json!("1h");
    spec["timeout"] = json!("5m");
    if release.oci.as_deref().is_some_and(release::is_on_loopback) {
        spec["insecure"] = json!(true);
    }
    if let Some(signer) = &release.signer {
        spec["verify"] = json!({
            "provider": "cosign",
            "matchOIDCIdentity": [{
                "issuer": r"^https://token\.actions\.githubusercontent\.com$",
                "subject": format!("^{}$", regex::escape(signer)),
            }],
        });
    }
    yaml::emit(&json!({
        "apiVersion": "source.toolkit.fluxcd.io/v1",
        "kind": kind_of(release),
        "metadata": {
            "name": "release",
            "namespace": "flux-system",
            "annotations": {release::ANNOTATION: release.version},
        },
        "spec": spec,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_published_release_needs_its_digest_tls_and_exactly_its_signer() {
        let signer = "https://github.com/a/b/.github/workflows/release.yaml@refs/tags/v1.2.3";
        let digest = format!("sha256:{}", "a".repeat(64));
        let text = release(&PinnedRelease {
            version: "1.2.3".to_owned(),
            git: "https://github.com/a/b.git".to_owned(),
            commit: "b".repeat(40),
            oci: Some("oci://127.0.0.1.example.com/a/b".to_owned()),
            digest: Some(digest.clone()),
            signer: Some(signer.to_owned()),
            downloads: None,
            installer_sha256: None,
        });
        let spec = &yaml::parse_one(&text).unwrap().to_json()["spec"];
        assert_eq!(spec["ref"], json!({"digest": digest}));
        assert!(spec["insecure"].is_null());
        let subject = spec["verify"]["matchOIDCIdentity"][0]["subject"].as_str();
        let subject = regex::Regex::new(subject.unwrap()).unwrap();
        assert!(subject.is_match(signer));
        for other in [
            format!("{signer}0"),
            format!("x{signer}"),
            signer.replace('.', "-"),
        ] {
            assert!(!subject.is_match(&other), "{other}");
        }
    }
}
