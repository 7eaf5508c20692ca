//! The files that `init` creates once. They belong to the user from then on, so environments with
//! different releases never disagree about them.

use std::path::Path;

use inferadb_fleet::error::Error;
use inferadb_fleet::repository::tree::path_on_disk;

use crate::ci;
use crate::environment::Environment;
use crate::error::Result;
use crate::generated_file::GeneratedFile;
use crate::terraform::{PROVIDERS_FILE, REPAIR_OVERRIDE};

/// States, plans and these configs contain credentials.
const IGNORED: [&str; 12] = [
    "/.inferadb/",
    ".terraform/",
    "*.tfstate",
    "*.tfstate.*",
    "*.tfplan",
    REPAIR_OVERRIDE.0,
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

/// Returns whether these files add the exception to `.gitignore` that a path needs.
pub(crate) fn unhides(files: &[GeneratedFile], path: &str) -> bool {
    path.ends_with(PROVIDERS_FILE) && files.iter().any(|file| file.path == ".gitignore")
}

/// Returns the files that the repository does not have yet.
pub(crate) fn missing(environment: &Environment, root: &Path) -> Result<Vec<GeneratedFile>> {
    let tree = &environment.tree;
    // The tree lacks the files that Git ignores.
    let exists = |path: &str| tree.has_file(path) || root.join(path).is_file();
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
        let has_rules = RENOVATE_FILES.iter().any(|path| exists(path));
        if environment.profile().is_on_cloud() && !has_rules {
            texts.insert(RENOVATE_FILES[0].to_owned(), RENOVATE.to_owned());
        }
    }
    texts.retain(|path, _| !is_shared(path) || !exists(path));
    let files = texts.into_iter();
    let mut files: Vec<_> = files
        .map(|(path, text)| GeneratedFile::new(tree, path, text))
        .collect();
    if is_own_repository {
        files.extend(with_ignored_patterns(root)?);
    }
    files.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(files)
}

/// Returns `.gitignore` with the patterns that it lacks, if it lacks any.
fn with_ignored_patterns(root: &Path) -> Result<Option<GeneratedFile>> {
    const FILE: &str = ".gitignore";
    let path = path_on_disk(root, FILE)?;
    let old = path.exists().then(|| user_files::read(&path)).transpose();
    let old = old.map_err(|source| Error::Read { path, source })?;
    let text = old.as_deref().unwrap_or_default();
    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let lacks = |pattern: &&str| !text.lines().any(|line| line == *pattern);
    let new = IGNORED.into_iter().filter(lacks);
    // The user's own lines come after these, so that their exceptions still apply.
    let mut content: String = new.flat_map(|pattern| [pattern, newline]).collect();
    content += text;
    // Many lists of patterns for Terraform hide all override files.
    let exception = format!("!{PROVIDERS_FILE}");
    if lacks(&exception.as_str()) {
        if !content.ends_with('\n') {
            content += newline;
        }
        content.extend([&exception, newline]);
    }
    Ok((content != text).then(|| GeneratedFile {
        path: FILE.to_owned(),
        content,
        stale_line: Some(1),
        is_new: old.is_none(),
    }))
}
