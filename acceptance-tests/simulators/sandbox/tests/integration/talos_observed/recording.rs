//! Reads the recordings. Each scenario is a file.

use std::path::PathBuf;

use serde_json::Value;
use test_support::folders::names;

/// A recorded call with its answer.
#[derive(Clone)]
pub(crate) struct Step {
    pub(crate) endpoint: String,
    pub(crate) service: String,
    pub(crate) method: String,
    pub(crate) metadata: Vec<(String, String)>,
    pub(crate) credentials: String,
    pub(crate) request: Value,
    pub(crate) answer: Value,
}

impl Step {
    pub(crate) fn code(&self) -> &str {
        self.answer["code"].as_str().unwrap_or_default()
    }

    pub(crate) fn message(&self) -> &str {
        self.answer["message"].as_str().unwrap_or_default()
    }
}

/// A recorded scenario.
#[derive(Clone)]
pub(crate) struct Scenario {
    pub(crate) version: String,
    pub(crate) topic: String,
    pub(crate) name: String,
    pub(crate) calls: Vec<Step>,
    pub(crate) observed: Value,
}

impl Scenario {
    pub(crate) fn path(&self) -> String {
        format!("{}/{}", self.topic, self.name)
    }

    /// Whether the port of the API was open at the end.
    pub(crate) fn ends_reachable(&self) -> bool {
        let states = self.observed["port_50000"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        states.last().is_some_and(|last| last["state"] != "refused")
    }

    /// Returns the error that the node logged instead of starting its API.
    pub(crate) fn logged_error(&self) -> String {
        let lines = self.observed["log"].as_array().cloned().unwrap_or_default();
        let line = lines
            .iter()
            .filter_map(Value::as_str)
            .rfind(|line| line.contains("controller failed"))
            .unwrap_or_default();
        let fields: Value = line
            .find('{')
            .and_then(|at| serde_json::from_str(&line[at..]).ok())
            .unwrap_or_default();
        let error = fields["error"].as_str().unwrap_or_default();
        error
            .split_once("platform container: ")
            .map_or(error, |(_, reason)| reason)
            .to_owned()
    }
}

/// The recordings of one version of Talos.
pub(crate) struct Recordings {
    pub(crate) version: String,
    folder: PathBuf,
}

impl Recordings {
    /// Returns the recordings of each version.
    pub(crate) fn all() -> Vec<Self> {
        let root = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("recordings");
        let mut all: Vec<Self> = names(&root)
            .into_iter()
            .map(|version| Self {
                folder: root.join(&version),
                version,
            })
            .filter(|recordings| recordings.folder.is_dir())
            .collect();
        assert!(!all.is_empty(), "there are no recordings");
        // A shorter number is a smaller one: v1.8.0 comes before v1.14.1.
        all.sort_by_key(|it| (it.version.rfind('.'), it.version.clone()));
        all
    }

    pub(crate) fn read(&self, path: &str) -> String {
        let path = self.folder.join(path);
        std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }

    /// Returns the config of a `controlplane` or `worker` node.
    pub(crate) fn base_config(&self, kind: &str) -> String {
        self.read(&format!("base-config/{kind}.yaml"))
    }

    /// Returns the config in an `ApplyConfiguration` request.
    pub(crate) fn config(&self, sha256: &str) -> String {
        self.read(&format!("configs/{}.yaml", &sha256[..16]))
    }

    /// Returns the names of all folders.
    pub(crate) fn topics(&self) -> Vec<String> {
        names(&self.folder)
    }

    /// Whether a topic is recorded for this version.
    pub(crate) fn has(&self, topic: &str) -> bool {
        self.folder.join(topic).is_dir()
    }

    /// Returns all scenarios of a topic in alphabetical order.
    pub(crate) fn topic(&self, topic: &str) -> Vec<Scenario> {
        if !self.has(topic) {
            return Vec::new();
        }
        let mut names: Vec<String> = names(&self.folder.join(topic))
            .iter()
            .filter_map(|file| file.strip_suffix(".json").map(str::to_owned))
            .collect();
        names.sort();
        names
            .into_iter()
            .map(|name| {
                let recorded: Value =
                    serde_json::from_str(&self.read(&format!("{topic}/{name}.json"))).unwrap();
                assert_eq!(recorded["talos"], self.version, "{topic}/{name}");
                let steps = recorded["steps"]
                    .as_array()
                    .cloned()
                    .unwrap_or_else(|| vec![recorded.clone()]);
                let calls = steps
                    .iter()
                    .filter(|step| step["call"].is_object())
                    .map(step)
                    .collect();
                Scenario {
                    version: self.version.clone(),
                    topic: topic.to_owned(),
                    name,
                    calls,
                    observed: recorded["observed"].clone(),
                }
            })
            .collect()
    }
}

fn step(recorded: &Value) -> Step {
    let call = &recorded["call"];
    let text = |key: &str| call[key].as_str().unwrap_or_default().to_owned();
    let mut metadata = Vec::new();
    for (name, values) in call["metadata"].as_object().into_iter().flatten() {
        for value in values.as_array().into_iter().flatten() {
            metadata.push((name.clone(), value.as_str().unwrap_or_default().to_owned()));
        }
    }
    Step {
        endpoint: text("endpoint"),
        service: text("service"),
        method: text("method"),
        metadata,
        credentials: text("credentials"),
        request: call["request"].clone(),
        answer: recorded["answer"].clone(),
    }
}
