//! The Flux Kustomizations of the user's apps.

use inferadb_fleet::repository::tree::Tree;
use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::cluster_settings::identity_provider;
use super::followers;
use super::kustomization::{Kustomization, Patches, TEMPLATES};
use super::layers::Layers;
use super::role::RoleText;
use super::secrets::SecretFiles;
use crate::error::Result;
use crate::names::{
    ABSENT_IN, CLUSTER_STATE, DATABASE_CLIENT_LABEL, DATABASE_LAYER, DNS_CHECKED, EXTERNAL_HOST,
    HTTP_ISSUER, POSTGRES_CLUSTERS,
};
use crate::settings::{App, Home, listener_of, name_for};
use crate::yaml_edit;

const VARIABLES: &[&str] = &["spec", "postBuild", "substitute"];
const DELETE: &str = "$patch: delete\napiVersion: v1\nkind: Any\nmetadata:\n  name: any\n";

/// Returns the Kustomizations `platform-NAME` and `app-NAME`, and one for each host. With secrets in
/// Git, `secret-NAME` comes between the two. Only an app with the database has a role.
pub(super) fn text(
    layers: &Layers<'_>,
    name: &str,
    app: &App,
    role: Option<RoleText>,
) -> Result<String> {
    let release = layers.release;
    let depends_on = |layer: &str| ("dependsOn", json!([{ "name": layer }]));

    let volume_bucket = layers.environment.volume_bucket(layers.region, name);
    let parts = layers.parts.of_app(app, volume_bucket.is_some());
    let components = parts.folders(release, "app");
    let mut platform = layers.of_release("platform", "flux/infrastructure/app".into(), components);
    platform.name = format!("platform-{name}");
    let dependency = if app.database {
        DATABASE_LAYER
    } else {
        "configs"
    };
    platform.spec.push(depends_on(dependency));
    let hosts = layers.environment.served_hosts(layers.region, name, app);
    platform
        .values
        .push((VARIABLES, variables(layers, name, app, &hosts)));
    platform.patches.push(egress(app));
    let secrets = secrets(layers, name, &platform.name);
    let dependencies = [&platform].into_iter().chain(&secrets);
    let dependencies = dependencies.map(|it| json!({ "name": it.name })).collect();

    let mut own = Kustomization {
        name: format!("app-{name}"),
        template: "app",
        path: format!("apps/{}/{name}", layers.environment.name()),
        spec: vec![layers.own_source(), ("dependsOn", dependencies)],
        ..Kustomization::default()
    };
    if !app.cluster_admin {
        own.spec.push(("serviceAccountName", json!(own.name)));
        own.spec.push(("targetNamespace", json!(name)));
    }
    if app.substitute {
        let settings = ["cluster-settings", CLUSTER_STATE];
        let settings = settings.map(|name| json!({ "kind": "ConfigMap", "name": name }));
        own.spec
            .push(("postBuild", json!({ "substituteFrom": settings })));
    }
    if let Some(role) = role {
        let label = json!({ DATABASE_CLIENT_LABEL: "true" });
        own.values.push((&["metadata", "labels"], label));
        let waiver = json!({ "waive.inferadb.com/patch": "They are for every role and kind" });
        own.values.push((&["metadata", "annotations"], waiver));
        own.patches = database_patches(release, role)?;
        role.mark(&mut own);
    }
    if let Some(follows) = &app.follows {
        followers::connect(name, follows, &mut platform, &mut own);
    }
    let token = bucket_token(layers).filter(|_| app.postgres);
    own.patches.push(Patches::new(
        "The token for the bucket of the backups",
        token,
    ));

    let own = [platform].into_iter().chain(secrets).chain([own]);
    let mut documents = own.map(|it| it.text(release)).collect::<Result<Vec<_>>>()?;
    for (index, host) in hosts.iter().enumerate() {
        let settings = layers.environment.settings();
        let parts = parts
            .clone()
            .of_host(index == 0, settings.is_external(host));
        let components = parts.folders(release, "host");
        let mut variables = json!({
            "LISTENER": listener_of(host),
            "DNS_NAMES": json!([host]).to_string(),
            "ISSUER": settings.issuer_of_apps(),
        });
        if index == 0 && !components.is_empty() {
            variables["APP"] = json!(name);
            variables["APP_HOST"] = json!(name_for(host));
        }
        let mut certificate =
            layers.of_release("host", "flux/infrastructure/host".into(), components);
        certificate.name = layer_of_host(name, host);
        if settings.is_external(host) {
            variables["ISSUER"] = json!(HTTP_ISSUER);
            certificate.values.extend(wait_for_record(host));
        }
        certificate.values.push((VARIABLES, variables));
        documents.push(certificate.text(release)?);
    }
    Ok(documents.join("---\n"))
}

/// Returns the patch that adds a rule for each host to the policy of `flux/optional/egress-hosts`.
fn egress(app: &App) -> Patches {
    let add = |(host, port): (&str, &str)| {
        let key = if host.starts_with('*') {
            "matchPattern"
        } else {
            "matchName"
        };
        let ports = json!([{ "ports": [{ "port": port, "protocol": "TCP" }] }]);
        let rule = json!({ "toFQDNs": [{ key: host }], "toPorts": ports });
        json!({ "op": "add", "path": "/spec/egress/-", "value": rule })
    };
    let rules: Vec<Json> = app.egress_hosts().map(add).collect();
    let target = json!({ "kind": "CiliumNetworkPolicy", "name": "egress-hosts" });
    let patch = json!({ "target": target, "patch": yaml::emit(&json!(rules)) });
    Patches::new("The key `egress`", (!rules.is_empty()).then_some(patch))
}

/// Returns the Kustomization that decrypts an app's secrets, if they are in Git.
fn secrets(layers: &Layers<'_>, name: &str, platform: &str) -> Option<Kustomization> {
    let files = layers.environment.secret_files()?;
    let key = json!({ "provider": "sops", "secretRef": { "name": SecretFiles::key_of(name) } });
    Some(Kustomization {
        name: format!("secret-{name}"),
        template: "secret",
        path: format!("{}/{name}", files.apps()),
        spec: vec![
            layers.own_source(),
            ("dependsOn", json!([{ "name": platform }])),
            ("serviceAccountName", json!(format!("app-{name}"))),
            ("targetNamespace", json!(name)),
            ("decryption", key),
        ],
        ..Kustomization::default()
    })
}

/// Returns the patch that mounts a token for the home's cloud at `/projected` in PostgreSQL's pods.
/// So the user's `Cluster` is the same in each cloud.
fn bucket_token(layers: &Layers<'_>) -> Option<Json> {
    let token = |audience: &str| json!({ "serviceAccountToken": { "audience": audience, "path": "token" } });
    let sources = match layers.environment.home()? {
        Home::Aws => json!([token("sts.amazonaws.com")]),
        Home::DigitalOcean => return None,
        Home::Gcp => {
            let provider = identity_provider(layers.environment, layers.region)?;
            let credentials = json!({ "configMap": { "name": "backup-credentials" } });
            json!([
                token(&format!("https://iam.googleapis.com/{provider}")),
                credentials
            ])
        }
    };
    let volume = json!({ "op": "add", "path": "/spec/projectedVolumeTemplate", "value": { "sources": sources } });
    let target =
        json!({ "group": "postgresql.cnpg.io", "kind": "Cluster", "name": POSTGRES_CLUSTERS });
    Some(json!({ "target": target, "patch": yaml::emit(&json!([volume])) }))
}

/// Holds back a certificate until the plugin has seen the host's record. cert-manager's resolver
/// would keep an earlier answer (docs/architecture-decisions/apps.md).
fn wait_for_record(host: &str) -> [(&'static [&'static str], Json); 2] {
    let is_checked = format!("'{DNS_CHECKED}' in self.metadata.annotations");
    let dependencies = json!([
        { "name": "configs" },
        { "name": "flux-system", "readyExpr": is_checked },
    ]);
    // Terraform does not wait for a person to create the record.
    let annotations = json!({ "inferadb.com/wait": "disabled", EXTERNAL_HOST: host });
    [
        (&["metadata", "annotations"], annotations),
        (&["spec", "dependsOn"], dependencies),
    ]
}

/// Returns the patches that remove an app from a standby, and that give its pods what InferaDB's
/// get. They are inline, because the app's manifests and the release have different sources.
fn database_patches(release: &Tree, role: RoleText) -> Result<Vec<Patches>> {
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

fn variables(layers: &Layers<'_>, name: &str, app: &App, hosts: &[String]) -> Json {
    let mut variables = json!({
        "APP": name,
        "APP_ACCESS": if app.cluster_admin { "admin" } else { "tenant" },
        "APP_POD_SECURITY": app.pod_security,
        "APP_CPU": app.quota.cpu.to_string(),
        "APP_MEMORY": format!("{}Gi", app.quota.memory_gib),
        "APP_STORAGE": format!("{}Gi", app.quota.storage_gib),
        "APP_PODS": app.quota.pods.to_string(),
        "APP_CONTAINER_MEMORY": format!("{}Gi", app.quota.container_memory_gib),
    });
    if let Some(bucket) = layers.environment.app_bucket(layers.region, name) {
        variables["APP_BUCKET"] = json!(bucket.name);
        variables["APP_BUCKET_REGION"] = json!(bucket.region);
        variables["APP_BACKUP_DAYS"] = json!(app.backup_days.to_string());
    }
    if let Some(bucket) = layers.environment.volume_bucket(layers.region, name) {
        match layers.environment.home() {
            // The module aws-services names the role after the bucket, whose name is short enough.
            Some(Home::Aws) => {
                let prefix = layers.environment.settings().bucket_prefix();
                let start = format!("{}-", prefix.unwrap_or_default());
                variables["APP_VOLUME_ROLE"] = json!(bucket.name.strip_prefix(&start));
            }
            Some(Home::DigitalOcean | Home::Gcp) | None => {}
        }
        variables["APP_VOLUME_BUCKET"] = json!(bucket.name);
        variables["APP_VOLUME_BUCKET_HOST"] = json!(bucket.host);
        variables["APP_BACKUP_DAYS"] = json!(app.backup_days.to_string());
    }
    let Some(first) = hosts.first() else {
        return variables;
    };
    let parent = |listener: &str| json!({ "name": "public", "sectionName": listener });
    let own = hosts.iter().map(|host| parent(&listener_of(host)));
    let all = own.clone().chain([parent("health-check")]);
    variables["APP_HOST_LISTENERS"] = json!(own.collect::<Json>().to_string());
    variables["APP_AVAILABILITY"] = json!(app.availability.to_string());
    variables["APP_LATENCY_MS"] = json!(app.latency_ms.to_string());
    if let Some(path) = app.health() {
        variables["APP_LISTENERS"] = json!(all.collect::<Json>().to_string());
        variables["APP_HOST"] = json!(name_for(first));
        variables["APP_HEALTH"] = json!(path);
        variables["APP_SERVICE"] = json!(app.service.as_deref().unwrap_or(name));
        variables["APP_PORT"] = json!(app.port.to_string());
    }
    variables
}
