//! The files that `init` creates once. They belong to the user from then on, so environments with
//! different releases never disagree about them.

use crate::ci;
use crate::environment::Environment;
use crate::error::Result;
use crate::generated_file::GeneratedFile;

/// States, plans and these configs contain credentials.
const IGNORED: [&str; 12] = [
    "/.inferadb/",
    ".terraform/",
    "*.tfstate",
    "*.tfstate.*",
    "*.tfplan",
    "*_override.tf",
    "*.agekey",
    "kubeconfig*",
    "*.kubeconfig",
    "talosconfig*",
    "*.talosconfig",
    "support-*.tar.gz",
];

const PLUGIN_SETTINGS: &str = include_str!("../../../../.flux-inferadb.yaml");
const RENOVATE: &str = include_str!("ci/templates/renovate.json");
/// Renovate reads only the first that exists.
const RENOVATE_FILES: [&str; 9] = [
    "renovate.json",
    "renovate.json5",
    ".github/renovate.json",
    ".github/renovate.json5",
    ".gitlab/renovate.json",
    ".gitlab/renovate.json5",
    ".renovaterc",
    ".renovaterc.json",
    ".renovaterc.json5",
];
const APPS: &str = "\
# The manifests of your app. Flux applies them in each of its regions.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: []
";

/// The files that all environments of a repository share.
pub const SHARED_FILES: [&str; 5] = [
    ".flux-inferadb.yaml",
    ".github/workflows/sign-image.yaml",
    ".gitignore",
    ".gitlab-ci.yml",
    RENOVATE_FILES[0],
];

/// Returns whether a file of CI serves all environments.
pub(crate) fn is_shared(path: &str) -> bool {
    SHARED_FILES.contains(&path)
}

/// Returns the files that the repository does not have yet.
pub(crate) fn missing(environment: &Environment) -> Result<Vec<GeneratedFile>> {
    let tree = &environment.tree;
    let mut texts = ci::files(environment);
    texts.retain(|path, _| is_shared(path));
    // A folder without this file is the user's too: Flux applies all its manifests.
    let folders = environment.settings().apps.keys();
    let folders = folders.map(|app| format!("apps/{}/{app}", environment.name()));
    for folder in folders.filter(|folder| !tree.has_folder(folder)) {
        texts.insert(format!("{folder}/kustomization.yaml"), APPS.to_owned());
    }
    let is_own_repository = environment.settings().release.pinned().is_some();
    if is_own_repository {
        texts.insert(".flux-inferadb.yaml".to_owned(), PLUGIN_SETTINGS.to_owned());
        let has_rules = RENOVATE_FILES.iter().any(|path| tree.has_file(path));
        if environment.profile().is_on_cloud() && !has_rules {
            texts.insert(RENOVATE_FILES[0].to_owned(), RENOVATE.to_owned());
        }
    }
    texts.retain(|path, _| !tree.has_file(path));
    if is_own_repository {
        let old = if tree.has_file(".gitignore") {
            tree.text(".gitignore")?
        } else {
            String::new()
        };
        let new = IGNORED
            .into_iter()
            .filter(|pattern| !old.lines().any(|line| line == *pattern));
        // The user's own lines come last, so that their exceptions still apply.
        let added: String = new.map(|pattern| format!("{pattern}\n")).collect();
        texts.insert(".gitignore".to_owned(), added + &old);
    }
    Ok(texts
        .into_iter()
        .map(|(path, text)| GeneratedFile::new(tree, path, text))
        .collect())
}
