//! Keeps a cluster's APIs and secrets from strangers.
//!
//! A new cluster is refused unless its configuration says who may reach a public API, and unless
//! its secrets can be encrypted. An existing cluster keeps what it has, and gets one warning.

use clouds::ProviderType;
use clouds::encryption::{self, EncryptionKey};
use tf_provider::{Diagnostic, Diagnostics, Path, Value};

use super::context::Context;
use crate::cluster::model::ClusterModel;
use crate::diagnostics;
use crate::firewall::{ANYWHERE, is_restricted};

fn allow_lists(model: &ClusterModel) -> [(&'static str, &Value<Vec<Value<String>>>); 2] {
    [
        (
            "kubernetes_api_allowed_cidrs",
            &model.kubernetes_api_allowed_cidrs,
        ),
        ("talos_api_allowed_cidrs", &model.talos_api_allowed_cidrs),
    ]
}

/// Returns the allow lists that the configuration of a public API omits.
fn missing_lists(context: Context<'_>, cloud: ProviderType) -> Vec<&'static str> {
    // `public_endpoint` is null on clouds whose load balancers are always public.
    let is_public = cloud.descriptor().capabilities.firewall.is_supported()
        && matches!(
            context.plan.public_endpoint,
            Value::Null | Value::Known(true)
        );
    let lists = allow_lists(context.config).into_iter();
    let missing = lists.filter(|(_, cidrs)| is_public && cidrs.is_null());
    missing.map(|(name, _)| name).collect()
}

/// Returns why the user's key cannot be used, if the cloud stores secrets where only that key
/// protects them.
async fn key_problem(cloud: ProviderType) -> Option<clouds::Error> {
    match cloud {
        ProviderType::DigitalOcean | ProviderType::Metal => {
            let key = tokio::task::spawn_blocking(EncryptionKey::required);
            key.await.ok()?.err()
        }
        ProviderType::Aws | ProviderType::Docker | ProviderType::Gcp => None,
    }
}

/// Refuses to open a public API without an allow list, and a new cluster without a key.
///
/// The provider generates no key. On a CI runner, the key would be deleted with the runner, and
/// nobody could manage the cluster afterwards. A job that only plans says that it lacks the key on
/// purpose, and the creation then checks the key.
pub(super) async fn check(context: Context<'_>, errors: &mut Diagnostics) {
    let Some(cloud) = context.plan.cloud() else {
        return;
    };
    for name in missing_lists(context, cloud) {
        let would_open = context.prior.is_none_or(|prior| {
            let mut lists = allow_lists(prior).into_iter();
            lists.any(|(other, cidrs)| other == name && is_restricted(cidrs))
        });
        errors.extend(would_open.then(|| missing_list(name)));
    }
    if context.prior.is_none() && !encryption::is_withheld() {
        errors.extend(require_key(cloud).await.err());
    }
}

/// Refuses a new cluster whose secrets cannot be encrypted.
pub(in crate::cluster::resource) async fn require_key(
    cloud: ProviderType,
) -> Result<(), Diagnostic> {
    let summary = format!("A new cluster on `{cloud}` needs an encryption key");
    let problem = key_problem(cloud).await;
    problem.map_or(Ok(()), |problem| {
        Err(diagnostics::read_error(&summary, &problem))
    })
}

fn missing_list(name: &str) -> Diagnostic {
    Diagnostic::error(format!("`{name}` is missing"))
        .detail(format!(
            "The API has a public address. Add this line, with the addresses that Terraform and \
             your users connect from:\n\n    {name} = [\"203.0.113.7/32\"]\n\nTo allow the whole \
             internet, list `{ANYWHERE}`."
        ))
        .at(Path::root().attribute(name))
}

/// Says how an existing cluster gets the protection of a new one. `reads_secrets` is whether this
/// run can read the cluster's secrets.
pub(super) async fn warn(context: Context<'_>, reads_secrets: bool) {
    let Context { config, plan, .. } = context;
    let Some(cloud) = plan.cloud() else { return };
    let open = missing_lists(context, cloud).into_iter().map(|name| {
        format!("An API is open to the internet. Set `{name}`, if need be to `[\"{ANYWHERE}\"]`.")
    });
    let mut steps: Vec<String> = open.collect();
    let secret_store = cloud.descriptor().capabilities.cluster_secrets;
    if config.secrets_in_state.is_null() && !plan.uses_secret_store() && secret_store.is_supported()
    {
        steps.push(
            "The state has the CA keys. Set `secrets_in_state = false`, or `true` to keep them \
             there."
                .to_owned(),
        );
    }
    if reads_secrets && key_problem(cloud).await.is_some() {
        steps.push(format!(
            "Without a key, the copies of the CA keys outside the state cannot be encrypted. Set \
             `{}` to the output of `openssl rand -hex 32`, unless your team has a key, and apply \
             with `secrets_in_state = false`.",
            encryption::VARIABLE
        ));
    }
    if steps.is_empty() {
        return;
    }
    let name = plan.name.display();
    context.cx.warn(
        Diagnostic::warning(format!("Cluster `{name}` is less protected than a new one")).detail(
            format!(
                "{}\n\nNone of these steps restarts a node.",
                steps.join("\n\n")
            ),
        ),
    );
}
