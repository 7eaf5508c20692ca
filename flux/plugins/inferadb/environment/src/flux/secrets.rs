//! The folder from which Flux decrypts the secrets of a home without a secret store.

use inferadb_go_compat::yaml;
use serde_json::json;

use crate::environment::Environment;
use crate::homes::SecretCopies;

impl Environment {
    /// Returns the folder with a SOPS file for each secret, if the home needs one.
    pub fn secrets_folder(&self) -> Option<String> {
        self.home()
            .is_some_and(|home| home.facts().secret_copies == SecretCopies::Git)
            .then(|| format!("secrets/{}", self.name()))
    }
}

/// Returns the path and the text of a file that lets the folder exist before the first secret.
pub(crate) fn secrets_placeholder(environment: &Environment) -> Option<(String, String)> {
    let text = yaml::emit(&json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "placeholder", "namespace": "secret-store"},
    }));
    let folder = environment.secrets_folder()?;
    Some((format!("{folder}/placeholder.yml"), text))
}
