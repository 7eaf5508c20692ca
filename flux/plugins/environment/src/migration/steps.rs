//! The changes since format 1 that no key undoes.

use inferadb_fleet::repository::tree::Tree;

use super::format_1;
use crate::homes::SecretCopies;
use crate::settings::{Home, Settings};

/// Returns what the user must do, as long as a cluster of an environment has format 1.
pub(crate) fn steps(tree: &Tree, environment: &str, settings: &Settings) -> Vec<String> {
    if !format_1::has_folder(tree, environment, None) {
        return Vec::new();
    }
    let mut steps = Vec::new();
    if settings.home().is_some_and(has_secrets_in_git) {
        steps.push(format!(
            "the next `apply` creates a bucket for snapshots of etcd, and an age key for each app. \
             Run it with your own age key. If you name a region, first run `flux inferadb \
             bootstrap {environment} --only account`."
        ));
    }
    let has_routers = |region| settings.routed_network(region).is_some();
    if settings.regions.iter().any(has_routers) {
        steps.push(format!(
            "new subnet routers join with an OAuth client instead of `auth_key`. Create a client \
             in Tailscale with the scope `auth_keys` and the tag `tag:subnet-router-{environment}`. \
             Before `apply`, write {{\"client_secret\": \"SECRET\"}} into a file, and run `flux \
             inferadb secrets rotate {environment} tailscale-router --values FILE`."
        ));
    }
    for app in settings.apps.keys() {
        let files = tree.files_below(&format!("apps/{environment}/{app}"));
        for file in files {
            let text = tree.text(file).unwrap_or_default();
            let loss = lost_secrets(settings, app, &text);
            steps.extend(loss.map(|loss| {
                format!(
                    "`{file}` {loss}. Run `apply` without `--yes`. The pods keep their Secret, and \
                     `apply` stops at this app. Then store each value with `flux inferadb secrets \
                     set {environment} {app} VARIABLE`, let the pods read the Secret `env`, remove \
                     the old Secret from that file, and run `apply` again."
                )
            }));
        }
    }
    steps
}

/// Returns why a manifest of an app no longer gets its secrets.
fn lost_secrets(settings: &Settings, app: &str, manifest: &str) -> Option<String> {
    let store = format!("apps-{app}");
    let has_store = settings
        .home()
        .is_some_and(|home| !has_secrets_in_git(home));
    if !has_store && manifest.contains("ClusterSecretStore") && manifest.contains(&store) {
        return Some(format!(
            "reads the store `{store}`, which this release does not have"
        ));
    }
    let is_encrypted = manifest.lines().any(|line| line.starts_with("sops:"));
    is_encrypted.then(|| "is encrypted, and Flux no longer decrypts an app's manifests".to_owned())
}

fn has_secrets_in_git(home: Home) -> bool {
    home.facts().secret_copies == SecretCopies::Git
}
