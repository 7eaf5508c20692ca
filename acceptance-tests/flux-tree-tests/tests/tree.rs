//! The files under `flux/`, and the objects that kustomize-controller's code builds from them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use serde_json::Value as Json;
use test_support::folders::{entries, files_below, names};
use test_support::{cached, clouds, oracle, program, repository, settings};

/// Clusters that must exist.
pub(crate) const REQUIRED: [&str; 6] = [
    "dev-local",
    "prod-nyc1",
    "prod-sfo1",
    "staging-nyc1",
    "staging-sfo1",
    "trial-nyc1",
];

/// The names of the directories in `flux/clusters`, sorted.
pub(crate) fn clusters() -> impl Iterator<Item = &'static str> {
    static CLUSTERS: OnceLock<Vec<String>> = OnceLock::new();
    let clusters = CLUSTERS.get_or_init(|| names(&repository().join("flux/clusters")));
    clusters.iter().map(String::as_str)
}

/// Returns a cluster's ConfigMap `cluster-settings`.
pub(crate) fn config_map(cluster: &str) -> Json {
    settings::merged(|file| yaml(&format!("flux/clusters/{cluster}/{file}")))
}

/// Returns one of its values.
pub(crate) fn setting(cluster: &str, name: &str) -> String {
    let value = &config_map(cluster)["data"][name];
    value.as_str().unwrap().to_owned()
}

/// Returns the file of a cluster's environment.
pub(crate) fn environment_file(cluster: &str) -> Json {
    yaml(&format!(
        "environments/{}.yaml",
        setting(cluster, "ENVIRONMENT")
    ))
}

/// Returns a cluster's entry in `regions` of that file.
pub(crate) fn region_of(cluster: &str) -> Json {
    environment_file(cluster)["regions"][setting(cluster, "REGION")].take()
}

/// Whether a cluster belongs to staging or production, which have a domain, backups and standby
/// regions.
pub(crate) fn is_full_size(cluster: &str) -> bool {
    !["dev", "trial"].contains(&setting(cluster, "PROFILE").as_str())
}

/// An object that a Flux Kustomization applies to a cluster.
pub(crate) struct BuiltObject {
    pub(crate) cluster: String,
    pub(crate) kustomization: String,
    pub(crate) object: Json,
}

impl BuiltObject {
    pub(crate) fn kind(&self) -> &str {
        self.object["kind"].as_str().unwrap()
    }

    pub(crate) fn name(&self) -> &str {
        self.object["metadata"]["name"].as_str().unwrap()
    }

    pub(crate) fn namespace(&self) -> &str {
        self.object["metadata"]["namespace"]
            .as_str()
            .unwrap_or_default()
    }
}

/// Reads a file of the repository.
pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(repository().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Reads a YAML file with one document.
pub(crate) fn yaml(path: &str) -> Json {
    serde_saphyr::from_str(&read(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Reads all files below a directory. The keys are paths relative to it.
pub(crate) fn files(directory: &str) -> BTreeMap<String, String> {
    let root = repository().join(directory);
    let read = |file: PathBuf| {
        let name = file.strip_prefix(&root).unwrap().display().to_string();
        (name, fs::read_to_string(file).unwrap_or_default())
    };
    files_below(&root).into_iter().map(read).collect()
}

/// The folder of `flux` that has source code instead of manifests.
const PROGRAMS: &str = "plugins";

/// Returns the files of the GitOps tree, by their path in `flux`.
pub(crate) fn tree_files() -> BTreeMap<String, String> {
    let mut files = files("flux");
    files.retain(|path, _| !Path::new(path).starts_with(PROGRAMS));
    files
}

/// Returns the objects of all clusters.
pub(crate) fn built_objects() -> &'static [BuiltObject] {
    static OBJECTS: OnceLock<Vec<BuiltObject>> = OnceLock::new();
    OBJECTS.get_or_init(|| build("flux-tree", || walk(repository(), clusters())))
}

/// Returns the objects of the clusters in [`clouds::MOVED`].
pub(crate) fn objects_on_other_clouds() -> Vec<BuiltObject> {
    build("flux-tree-clouds", || {
        walk(clouds::copy().path(), clouds::clusters())
    })
}

fn walk(root: &Path, clusters: impl IntoIterator<Item = &'static str>) -> String {
    let clusters: Vec<&str> = clusters.into_iter().collect();
    oracle::run(
        "flux-oracle",
        &[
            &["walk", "-objects", root.to_str().unwrap()],
            clusters.as_slice(),
        ]
        .concat(),
        "",
    )
}

fn build(cache: &str, walk: impl Fn() -> String) -> Vec<BuiltObject> {
    let mut inputs = entries(&repository().join("flux"));
    inputs.retain(|path| !path.ends_with(PROGRAMS));
    inputs.extend([
        repository().join(".sourceignore"),
        repository().join("acceptance-tests/tools/support/src/clouds.rs"),
        program("flux-oracle"),
    ]);
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(cache);
    cached(&folder, &inputs, |folder| {
        fs::write(folder.join("objects"), walk()).unwrap();
    });
    let parse = |line: &str| {
        let mut line: Json = serde_json::from_str(line).unwrap();
        BuiltObject {
            cluster: line["cluster"].as_str().unwrap().to_owned(),
            kustomization: line["kustomization"].as_str().unwrap().to_owned(),
            object: line["object"].take(),
        }
    };
    fs::read_to_string(folder.join("objects"))
        .unwrap()
        .lines()
        .map(parse)
        .collect()
}
