//! The folders from which Flux decrypts the secrets of a home without a secret store.

use inferadb_go_compat::yaml;
use serde_json::json;

use crate::environment::Environment;
use crate::homes::SecretCopies;

/// Where the SOPS files of an environment are.
#[derive(Clone, Debug)]
pub struct SecretFiles {
    /// The folder with a file for each secret of the platform.
    pub folder: String,
}

impl SecretFiles {
    /// The annotation for what can be read without a key, such as the public part of an age key.
    pub const NOTE: &str = "inferadb.com/note";

    /// Returns the paths for the environment with this name.
    pub fn of(environment: &str) -> Self {
        Self {
            folder: format!("secrets/{environment}"),
        }
    }

    /// Returns the file with the age key that decrypts [`SecretFiles::folder`].
    pub fn cluster_key(&self) -> String {
        format!("{}.cluster-key", self.folder)
    }

    /// Returns the folder with a folder for each app. Flux applies each with the app's rights.
    pub fn apps(&self) -> String {
        format!("{}.apps", self.folder)
    }

    /// Returns the name of the platform's secret with the age key that decrypts an app's folder. Flux
    /// checks no MAC, so with a shared key an app could decrypt a copy of another file's values.
    pub fn key_of(app: &str) -> String {
        format!("key-{app}")
    }
}

impl Environment {
    /// Returns the folder with a SOPS file for each secret, if the home needs one.
    pub fn secrets_folder(&self) -> Option<String> {
        Some(self.secret_files()?.folder)
    }

    /// Returns the paths of the SOPS files, if the home needs them.
    pub fn secret_files(&self) -> Option<SecretFiles> {
        self.home()
            .is_some_and(|home| home.facts().secret_copies == SecretCopies::Git)
            .then(|| SecretFiles::of(self.name()))
    }
}

/// Returns the paths and the texts of the files that let each folder exist before its first secret.
pub(crate) fn secrets_placeholders(environment: &Environment) -> Vec<(String, String)> {
    let Some(files) = environment.secret_files() else {
        return Vec::new();
    };
    let placeholder = |folder: &str, namespace: &str| {
        let metadata = json!({ "name": "placeholder", "namespace": namespace });
        let object = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata });
        (format!("{folder}/placeholder.yml"), yaml::emit(&object))
    };
    // A region needs the folder until `apply` has removed the app.
    let deployed = environment.deployed.applied.values().map(|it| &it.values);
    let apps = deployed
        .chain([&environment.values])
        .filter_map(|it| it["apps"].as_object());
    let apps = apps.flat_map(|it| it.keys());
    apps.map(|app| placeholder(&format!("{}/{app}", files.apps()), app))
        .chain([placeholder(&files.folder, "secret-store")])
        .collect()
}
