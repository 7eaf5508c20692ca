//! The ConfigMap `cluster-settings`, whose keys are the variables of the GitOps tree. `state` has
//! the further ones, which deploy at the merge.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clouds::gcp::naming::cluster_id;
use clouds::{ProviderType, Scope};
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use super::sources::registry_address;
use crate::changes::Overlap;
use crate::environment::Environment;
use crate::settings::{Component, Region, Settings};

const START: &str = "\
apiVersion: v1
kind: ConfigMap
metadata:
  name: cluster-settings
  namespace: flux-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled # every Kustomization needs it
  labels:
    reconcile.fluxcd.io/watch: Enabled # changes trigger a reconciliation
data:
";
const GITHUB_ISSUER: &str = "https://token.actions.githubusercontent.com";
/// Matches no certificate, because it is neither a URL nor an email address. An empty subject could
/// match all.
const NO_SIGNER: &str = "nobody";

/// Keys with their values. Null becomes an empty string, and a list becomes JSON.
type Values = Vec<(&'static str, Json)>;

pub(super) fn settings_text(environment: &Environment, region: &Region) -> String {
    let settings = environment.settings();
    let values = [
        vec![("CLUSTER_NAME", json!(environment.cluster_name(region)))],
        platform(environment, region),
        home(environment, region),
        etcd_snapshots(environment, region),
        backup_copies(environment, region),
        retention(settings),
        images(settings),
        services(settings),
        database(environment, region),
        registries(settings, &environment.overlap(&region.name)),
        apps(settings, region),
        email(settings),
        vault(settings),
    ];
    let lines = values.iter().flatten().map(|(key, value)| line(key, value));
    START.to_owned() + &lines.collect::<String>()
}

fn as_text(value: &Json) -> String {
    match value {
        Json::Null => String::new(),
        Json::String(text) => text.clone(),
        _ => value.to_string(),
    }
}

fn line(key: &str, value: &Json) -> String {
    format!("  {key}: {}\n", json!(as_text(value)))
}

fn platform(environment: &Environment, region: &Region) -> Values {
    let settings = environment.settings();
    let store = if settings.profile.is_on_cloud() {
        environment.name()
    } else {
        "local"
    };
    let clients = if settings.profile.is_on_cloud() {
        json!(settings.allowed_client_cidrs)
    } else {
        json!([region.cidr_block, region.pod_cidr])
    };
    let clusters = environment.permanent_clusters();
    let clusters = clusters.iter().map(|name| json!({"cluster": name}));
    let dashboard = settings.has(Component::Dashboards).then(|| {
        let cluster = environment.cluster_name(region);
        format!("http://localhost:3000/d/UID?var-cluster={cluster}")
    });
    vec![
        ("ENVIRONMENT", json!(environment.name())),
        ("PROFILE", json!(settings.profile)),
        ("REGION", json!(region.name)),
        ("FLEET_CLUSTERS", clusters.collect()),
        ("ACCOUNT_ID", json!(settings.home_account())),
        ("AWS_REGION", json!(region.aws_region())),
        ("PROVIDER_TYPE", json!(region.cloud.as_str())),
        ("PROVIDER_REGION", json!(region.region)),
        (
            "AUTOSCALING_GROUPS",
            autoscaling_groups(environment, region),
        ),
        ("POD_CIDR", json!(region.pod_cidr)),
        ("DEV_REGISTRY_ADDRESS", json!(registry_address(region))),
        (
            "DNS_ZONE",
            json!(settings.domain.as_deref().unwrap_or("localhost")),
        ),
        ("DNS_RECORD", json!(settings.dns_record)),
        ("ALLOWED_CLIENT_CIDRS", clients),
        ("TLS_ISSUER", json!(settings.issuer_of_inferadb())),
        ("SECRET_STORE", json!(store)),
        ("MONTHLY_BUDGET", json!(settings.monthly_budget(1))),
        (
            "RUNBOOKS_URL",
            json!(environment.release(region).page("docs/runbooks")),
        ),
        // Flux substitutes into YAML without quotes, where nothing would be null. The API server
        // refuses that as an annotation of a rule.
        ("DASHBOARD_URL", json!(dashboard.as_deref().unwrap_or("''"))),
    ]
}

fn home(environment: &Environment, region: &Region) -> Values {
    let home = environment.home();
    let place = environment.home_region(region);
    let host = home.zip(place).map(|(home, place)| home.bucket_host(place));
    vec![
        ("HOME_CLOUD", json!(home)),
        ("BUCKET_REGION", json!(place)),
        ("BUCKET_HOST", json!(host)),
        (
            "BUCKET_DOMAIN",
            json!(home.map(|it| it.facts().bucket_domain)),
        ),
        (
            "GCP_IDENTITY_PROVIDER",
            json!(identity_provider(environment, region)),
        ),
    ]
}

/// Returns the output `oidc_provider_id` that the cluster has with the home Google Cloud.
pub(super) fn identity_provider(environment: &Environment, region: &Region) -> Option<String> {
    let number = environment.settings().gcp_project_number.as_ref()?;
    let scope = Scope {
        environment: environment.name().to_owned(),
        region: region.name.clone(),
    };
    let pool = cluster_id(&scope, &environment.cluster_name(region));
    Some(format!(
        "projects/{number}/locations/global/workloadIdentityPools/{pool}/providers/kubernetes"
    ))
}

/// Google's instance groups have no limits, so the cluster autoscaler gets those of each zone.
fn autoscaling_groups(environment: &Environment, region: &Region) -> Json {
    if region.cloud != ProviderType::Gcp {
        return json!([]);
    }
    let cluster = format!(
        "{}-{}-{}",
        environment.name(),
        region.name,
        environment.cluster_name(region)
    );
    let zones = u32::try_from(region.zones.len()).unwrap_or(u32::MAX).max(1);
    let groups = region.worker_pools.iter().filter_map(|(name, pool)| {
        let limits = pool.autoscaling.as_ref()?;
        let min = limits.min.div_ceil(zones);
        let max = (limits.max / zones).max(min).max(1);
        let prefix = group_prefix(format!("{cluster}-{name}"));
        Some(json!({"maxSize": max, "minSize": min, "name": format!("{prefix}--")}))
    });
    groups.collect()
}

/// Shortens a name like `group_name` in provider/clouds-gcp/src/groups/apply.rs.
fn group_prefix(name: String) -> String {
    if name.len() <= 55 {
        return name;
    }
    format!("{name:.46}-{:.8}", hex::encode(Sha256::digest(&name)))
}

fn etcd_snapshots(environment: &Environment, region: &Region) -> Values {
    let settings = environment.settings();
    let of_user = settings.etcd_snapshots.clone();
    let of_home = environment.snapshot_bucket(region);
    let recipients = of_home
        .as_ref()
        .map(|_| settings.secret_recipients.join(","));
    let bucket = of_user.map(|it| (it.bucket, it.region));
    let (name, place) = bucket.or(of_home.map(|it| (it.name, it.region))).unzip();
    vec![
        ("ETCD_SNAPSHOTS_SUSPENDED", json!(name.is_none())),
        ("ETCD_SNAPSHOTS_BUCKET", json!(name)),
        ("ETCD_SNAPSHOTS_REGION", json!(place)),
        ("ETCD_SNAPSHOTS_RECIPIENT", json!(recipients)),
    ]
}

fn backup_copies(environment: &Environment, region: &Region) -> Values {
    let Some(copies) = environment.copies_bucket(region) else {
        return Vec::new();
    };
    let sources = environment.copied_buckets(region).into_iter();
    let sources: Vec<String> = sources.map(|bucket| bucket.name).collect();
    vec![
        ("BACKUP_COPIES_BUCKET", json!(copies.name)),
        ("BACKUP_COPIES_HOST", json!(copies.host)),
        ("BACKUP_COPIES_SOURCES", json!(sources.join(" "))),
    ]
}

/// The stores must drop their data no later than the buckets do, or queries would fail.
fn retention(settings: &Settings) -> Values {
    let days = settings.observability_retention_days.as_ref();
    let hours = |days: u32| format!("{}h", u64::from(days) * 24);
    vec![
        (
            "LOGS_RETENTION",
            json!(days.and_then(|days| days.logs).map(hours)),
        ),
        (
            "TRACES_RETENTION",
            json!(days.and_then(|days| days.traces).map(hours)),
        ),
        (
            "METRICS_RETENTION",
            json!(
                days.and_then(|days| days.metrics)
                    .map(|days| format!("{days}d"))
            ),
        ),
    ]
}

fn images(settings: &Settings) -> Values {
    // An outage of Kyverno must neither admit what it would refuse, nor stop what it would only
    // report.
    let (action, failure_policy) = if settings.requires_signatures() {
        ("Deny", "Fail")
    } else {
        ("Audit", "Ignore")
    };
    let access = if settings.private_registry {
        "private"
    } else {
        "public"
    };
    let signer = settings.image_signer.as_deref().unwrap_or(NO_SIGNER);
    let issuer = settings
        .image_signer_issuer
        .as_deref()
        .unwrap_or(GITHUB_ISSUER);
    vec![
        ("IMAGE_REPOSITORY", json!(settings.image_repository)),
        ("REGISTRY_ACCESS", json!(access)),
        ("SIGNATURE_SUBJECT", json!(signer)),
        ("SIGNATURE_ISSUER", json!(issuer)),
        ("SIGNATURE_ACTION", json!(action)),
        ("SIGNATURE_FAILURE_POLICY", json!(failure_policy)),
    ]
}

fn services(settings: &Settings) -> Values {
    let Some(replicas) = &settings.replicas else {
        return Vec::new();
    };
    vec![
        ("ENGINE_REPLICAS_MIN", json!(replicas.engine.min)),
        ("ENGINE_REPLICAS_MAX", json!(replicas.engine.max)),
        ("CONTROL_REPLICAS_MIN", json!(replicas.control.min)),
        ("CONTROL_REPLICAS_MAX", json!(replicas.control.max)),
        ("DASHBOARD_REPLICAS", json!(replicas.dashboard)),
    ]
}

fn database(environment: &Environment, region: &Region) -> Values {
    let settings = environment.settings();
    let nodes = region.database_nodes();
    let volume_size = settings
        .database
        .as_ref()
        .map_or("0Gi", |database| &database.volume_size);
    let backup = settings.backup.as_ref();
    let folder = format!("{}-{}", environment.name(), region.name);
    let bucket = environment.backup_bucket(region);
    let url = backup.and(bucket.as_ref()).map(|it| it.backup_url(&folder));
    let agent = settings
        .has_database()
        .then(|| environment.agent_image(region));
    let (repository, tag) = agent.map(|image| (image.name, image.tag)).unzip();
    vec![
        ("FDB_AGENT_REPOSITORY", json!(repository)),
        ("FDB_AGENT_TAG", json!(tag)),
        ("FDB_REDUNDANCY_MODE", json!(environment.redundancy(region))),
        ("FDB_NODES", json!(nodes)),
        ("FDB_NODES_AVAILABLE", json!(nodes.saturating_sub(1))),
        ("FDB_VOLUME_SIZE", json!(volume_size)),
        (
            "FDB_RESTORE_TEST_SIZE",
            json!(restore_test_size(environment, region, volume_size)),
        ),
        ("FDB_BACKUP_BUCKET", json!(bucket.map(|bucket| bucket.name))),
        ("FDB_BACKUP_URL", json!(url)),
        (
            "FDB_BACKUP_REPLICA",
            json!(environment.backup_replica(region)),
        ),
        (
            "FDB_BACKUP_SNAPSHOT_SECONDS",
            json!(backup.map_or(0, |backup| backup.snapshot_seconds)),
        ),
        (
            "FDB_BACKUP_RETENTION_DAYS",
            json!(backup.map_or(0, |backup| backup.restorable_days)),
        ),
        (
            "FDB_BACKUP_KEPT_SINCE",
            json!(environment.backups_kept_since(&region.name).unwrap_or(0)),
        ),
        (
            "GATE_URL",
            json!(settings.gate_url().filter(|_| settings.profile.is_full())),
        ),
    ]
}

/// Returns the size of one copy of the data, if all storage volumes are full.
fn restore_test_size(environment: &Environment, region: &Region, volume_size: &str) -> String {
    let copies = environment.redundancy(region).copies();
    let gibibytes = volume_size.trim_end_matches("Gi").parse::<u64>().ok();
    let total = gibibytes.map(|it| it.saturating_mul(region.database_nodes().into()));
    total.map_or_else(
        || volume_size.to_owned(),
        |it| format!("{}Gi", it.div_ceil(copies)),
    )
}

fn registries(settings: &Settings, overlap: &Overlap) -> Values {
    // The version that serves keeps its image until a canary of the new one has passed.
    let registries = settings.app_registries().chain(&overlap.image_repository);
    let prefixes: BTreeSet<String> = registries.map(|path| format!("{path}/")).collect();
    vec![("APP_REGISTRIES", json!(prefixes))]
}

fn apps(settings: &Settings, region: &Region) -> Values {
    let names: Vec<&str> = settings
        .apps_in(region)
        .map(|(name, _)| name.as_str())
        .collect();
    // An empty expression would match the series without a namespace.
    let names = Some(names.join("|")).filter(|names| !names.is_empty());
    vec![("APP_NAMES", json!(names.as_deref().unwrap_or("(no apps)")))]
}

fn vault(settings: &Settings) -> Values {
    let Some(vault) = &settings.vault else {
        return Vec::new();
    };
    let authority = vault.certificate_authority.as_ref();
    let authority = authority.map(|text| STANDARD.encode(text));
    vec![
        ("VAULT_URL", json!(vault.url.trim_suffix('/'))),
        ("VAULT_PORT", json!(vault.port())),
        ("VAULT_MOUNT", json!(vault.mount)),
        ("VAULT_CA", json!(authority)),
    ]
}

fn email(settings: &Settings) -> Values {
    let Some(email) = settings.alerts.as_ref().and_then(|it| it.email.as_ref()) else {
        return Vec::new();
    };
    vec![
        ("ALERT_EMAIL_TO", json!(email.to)),
        ("ALERT_EMAIL_FROM", json!(email.from)),
        ("ALERT_SMTP_HOST", json!(email.smtp_host)),
        ("ALERT_SMTP_PORT", json!(email.smtp_port)),
        ("ALERT_SMTP_USERNAME", json!(email.smtp_username)),
    ]
}
