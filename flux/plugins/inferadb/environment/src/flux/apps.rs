//! The Flux Kustomizations of the user's apps.

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::kustomization::{Kustomization, Patches, TEMPLATES};
use super::layers::Layers;
use super::role::Role;
use crate::error::Result;
use crate::names::{ABSENT_IN, DATABASE_CLIENT_LABEL, DNS_CHECKED, EXTERNAL_HOST, HTTP_ISSUER};
use crate::settings::{App, listener_of, name_for};
use crate::yaml_edit;

const VARIABLES: &[&str] = &["spec", "postBuild", "substitute"];
const DELETE: &str = "$patch: delete\napiVersion: v1\nkind: Any\nmetadata:\n  name: any\n";

/// Returns the Kustomizations `platform-NAME` and `app-NAME`, and one for each host. Only an app
/// with the database has a role.
pub(super) fn text(
    layers: &Layers<'_>,
    name: &str,
    app: &App,
    role: Option<Role>,
) -> Result<String> {
    let release = layers.release;
    let depends_on = |layer: &str| ("dependsOn", json!([{ "name": layer }]));

    let components = layers.parts.of_app(app).folders(release, "app");
    let mut platform = layers.of_release("platform", "flux/infrastructure/app".into(), components);
    platform.name = format!("platform-{name}");
    let dependency = if app.database { "database" } else { "configs" };
    platform.spec.push(depends_on(dependency));
    platform.values.push((VARIABLES, variables(name, app)));

    let mut own = Kustomization {
        name: format!("app-{name}"),
        template: "app",
        path: format!("apps/{}/{name}", layers.environment.name()),
        spec: vec![layers.own_source(), depends_on(&platform.name)],
        ..Kustomization::default()
    };
    if !app.cluster_admin {
        own.spec.push(("serviceAccountName", json!(own.name)));
        own.spec.push(("targetNamespace", json!(name)));
    }
    if let Some(role) = role {
        let label = json!({ DATABASE_CLIENT_LABEL: "true" });
        own.values.push((&["metadata", "labels"], label));
        let waiver = json!({ "waive.inferadb.com/patch": "They are for every role and kind" });
        own.values.push((&["metadata", "annotations"], waiver));
        own.patches = database_patches(release, role)?;
    }

    let mut documents = vec![platform.text(release)?, own.text(release)?];
    for host in &app.hosts {
        let mut certificate = layers.of_release("host", "flux/infrastructure/host".into(), vec![]);
        certificate.name = layer_of_host(name, host);
        let settings = layers.environment.settings();
        let mut issuer = settings.issuer_of_apps();
        if settings.is_external(host) {
            issuer = HTTP_ISSUER;
            certificate.values.extend(wait_for_record(host));
        }
        let variables = json!({
            "LISTENER": listener_of(host),
            "DNS_NAMES": json!([host]).to_string(),
            "ISSUER": issuer,
        });
        certificate.values.push((VARIABLES, variables));
        documents.push(certificate.text(release)?);
    }
    Ok(documents.join("---\n"))
}

/// Holds back a certificate until the plugin has seen the host's record. cert-manager's resolver
/// would keep an earlier answer (ADR 0048).
fn wait_for_record(host: &str) -> [(&'static [&'static str], Json); 2] {
    let is_checked = format!("'{DNS_CHECKED}' in self.metadata.annotations");
    let dependencies = json!([
        { "name": "configs" },
        { "name": "flux-system", "readyExpr": is_checked },
    ]);
    [
        (&["metadata", "annotations"], json!({ EXTERNAL_HOST: host })),
        (&["spec", "dependsOn"], dependencies),
    ]
}

/// Returns the patches that remove an app from a standby, and that give its pods what InferaDB's
/// get. They are inline, because the app's manifests and the release have different sources.
fn database_patches(release: &Tree, role: Role) -> Result<Vec<Patches>> {
    let read = |file: &str| -> Result<Json> {
        Ok(yaml_edit::parse(file, &release.text(file)?)?.to_json())
    };
    let mark = read(&format!("{TEMPLATES}/absent-in-standby.yaml.tmpl"))?;
    let marked = json!({ "annotationSelector": format!("{ABSENT_IN}{role}") });
    let delete = json!({ "target": marked, "patch": DELETE });
    let mut patches = Vec::new();
    for file in ["pod.yaml", "app-pod.yaml"] {
        let workload = read(&format!("flux/common/foundationdb-storage/{file}"))?;
        let cron_job = json!({
            "apiVersion": "batch/v1",
            "kind": "CronJob",
            "metadata": workload["metadata"],
            "spec": { "jobTemplate": { "spec": workload["spec"] } },
        });
        for (kinds, patch) in [
            ("DaemonSet|Deployment|Job|StatefulSet", workload),
            ("CronJob", cron_job),
        ] {
            let target = json!({ "kind": kinds, "labelSelector": "inferadb.com/storage=required" });
            patches.push(json!({ "target": target, "patch": yaml::emit(&patch) }));
        }
    }
    Ok(vec![
        Patches::new("A standby has no workloads of the app", [mark, delete]),
        Patches::new("The client of the database", patches),
    ])
}

/// Flux puts the name into a label, which has at most 63 characters. No app's name has a dot.
fn layer_of_host(app: &str, host: &str) -> String {
    let hash = hex::encode(Sha256::digest(host));
    format!("platform-{app:.45}.{hash:.8}")
}

fn variables(name: &str, app: &App) -> Json {
    let Some(first) = app.hosts.first() else {
        return json!({ "APP": name });
    };
    let parent = |listener: &str| json!({ "name": "public", "sectionName": listener });
    let own = app.hosts.iter().map(|host| parent(&listener_of(host)));
    let all = own.clone().chain([parent("health-check")]);
    json!({
        "APP": name,
        "APP_LISTENERS": all.collect::<Json>().to_string(),
        "APP_HOST_LISTENERS": own.collect::<Json>().to_string(),
        "APP_HOST": name_for(first),
        "APP_HEALTH": app.health,
        "APP_SERVICE": app.service.as_deref().unwrap_or(name),
        "APP_PORT": app.port.to_string(),
        "APP_AVAILABILITY": app.availability.to_string(),
        "APP_LATENCY_MS": app.latency_ms.to_string(),
    })
}
