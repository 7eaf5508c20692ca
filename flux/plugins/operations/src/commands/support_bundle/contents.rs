//! What a support bundle contains. Every file passes the redactor on its way into the archive.

use std::path::Path;

use futures_util::{StreamExt as _, stream};
use inferadb_terminal::error::{Error, Result};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::archive::Archive;
use crate::clients::kubernetes::{Kind, Kubernetes, Object, kinds};
use crate::output::duration::{before, format_time};
use crate::output::one_line;
use crate::secrets::redaction::Redactor;

/// A list of known kinds, because an unknown one could hold secrets in any field.
const KINDS: &[Kind] = &[
    kinds::NODE,
    kinds::NAMESPACE,
    kinds::POD,
    kinds::EVENT,
    kinds::SERVICE,
    kinds::VOLUME_CLAIM,
    kinds::CONFIG_MAP,
    kinds::DEPLOYMENT,
    kinds::STATEFUL_SET,
    kinds::DAEMON_SET,
    kinds::CRON_JOB,
    kinds::JOB,
    kinds::DISRUPTION_BUDGET,
    kinds::FLUX_INSTANCE,
    kinds::GIT_REPOSITORY,
    kinds::OCI_REPOSITORY,
    kinds::HELM_REPOSITORY,
    kinds::RESOURCE_SET_INPUT,
    kinds::RESOURCE_SET,
    kinds::KUSTOMIZATION,
    kinds::HELM_RELEASE,
    kinds::CLUSTER_SECRET_STORE,
    kinds::EXTERNAL_SECRET,
    kinds::CLUSTER_ISSUER,
    kinds::CERTIFICATE,
    kinds::ORDER,
    kinds::CHALLENGE,
    kinds::SIGNING_REQUEST,
    kinds::VOLUME_ATTACHMENT,
    kinds::GATEWAY,
    kinds::HTTP_ROUTE,
    kinds::CANARY,
    kinds::FOUNDATIONDB_CLUSTER,
    kinds::CILIUM_POLICY,
];
/// Fields that are copies of an object, or free-form input in which a secret can have any name.
const OMITTED: &[(&str, &str)] = &[
    ("/metadata", "managedFields"),
    (
        "/metadata/annotations",
        "kubectl.kubernetes.io/last-applied-configuration",
    ),
    ("/spec", "values"),
    ("/spec/postBuild", "substitute"),
    ("/spec/provider", "fake"),
];
const CONCURRENT_REQUESTS: usize = 8;
const MAX_LOG_BYTES: usize = 16 << 20;

pub(super) struct Collector<'a> {
    redactor: &'a Redactor,
    archive: Archive,
    deadline: Instant,
    objects: usize,
    logs: usize,
    missing: Vec<String>,
}

impl<'a> Collector<'a> {
    pub(super) fn new(redactor: &'a Redactor, archive: Archive, deadline: Instant) -> Self {
        Self {
            redactor,
            archive,
            deadline,
            objects: 0,
            logs: 0,
            missing: Vec::new(),
        }
    }

    pub(super) async fn add_text(&mut self, name: String, text: &str) {
        self.logs += usize::from(Path::new(&name).extension().is_some_and(|it| it == "log"));
        self.archive.add(name, self.redactor.text(text)).await;
    }

    pub(super) async fn add_json(&self, name: &str, mut value: Value) -> Result<()> {
        self.redactor.json(&mut value);
        let text = serde_json::to_string_pretty(&value)
            .map_err(|error| Error::new(format!("cannot write JSON: {error}")))?;
        self.archive.add(name.to_owned(), text + "\n").await;
        Ok(())
    }

    /// Adds a file for each kind, and returns the pods.
    pub(super) async fn add_objects(
        &mut self,
        api: &Kubernetes,
        secrets: &[Object],
    ) -> Result<Vec<Object>> {
        self.add_list(kinds::SECRET, secrets).await?;
        let deadline = self.deadline;
        let list = async |kind: &Kind| (*kind, before(deadline, api.list(*kind, None)).await);
        let mut lists = stream::iter(KINDS).map(list).buffered(CONCURRENT_REQUESTS);
        let mut pods = Vec::new();
        while let Some((kind, objects)) = lists.next().await {
            match objects {
                Ok(objects) if kind == kinds::EVENT => self.add_events(&objects).await,
                Ok(objects) => {
                    self.add_list(kind, &objects).await?;
                    if kind == kinds::POD {
                        pods = objects;
                    }
                }
                Err(error) => self.miss(kind.plural, &error),
            }
        }
        Ok(pods)
    }

    async fn add_list(&mut self, kind: Kind, objects: &[Object]) -> Result<()> {
        self.objects += objects.len();
        self.add_json(
            &format!("objects/{}.json", kind.plural),
            objects
                .iter()
                .map(|object| shareable(kind, object))
                .collect(),
        )
        .await
    }

    async fn add_events(&self, events: &[Object]) {
        let line = |event: &Object| {
            let time = [
                "/series/lastObservedTime",
                "/lastTimestamp",
                "/eventTime",
                "/metadata/creationTimestamp",
            ];
            let time = time
                .into_iter()
                .find_map(|pointer| event.time(pointer))
                .map_or_default(format_time);
            let [level, kind, name, reason, message] = [
                "/type",
                "/involvedObject/kind",
                "/involvedObject/name",
                "/reason",
                "/message",
            ]
            .map(|pointer| self.redactor.text(event.text(pointer).unwrap_or_default()));
            let namespace = event.namespace().unwrap_or_default();
            format!(
                "{time} {level} {kind} {namespace}/{name} {reason}: {}\n",
                one_line(&message, usize::MAX)
            )
        };
        let mut lines: Vec<String> = events.iter().map(line).collect();
        lines.sort();
        self.archive
            .add("events.txt".to_owned(), lines.concat())
            .await;
    }

    pub(super) async fn add_logs(&mut self, api: &Kubernetes, pods: &[Object], lines: u32) {
        let deadline = self.deadline;
        let read = async |(name, path): (String, String)| {
            // The log is read without timestamps. They would split a secret of several lines, and
            // the redactor would miss it.
            let log = before(
                deadline,
                api.read(&format!(
                    "{path}&tailLines={lines}&limitBytes={MAX_LOG_BYTES}"
                )),
            )
            .await;
            (name, log)
        };
        let mut logs = stream::iter(pods.iter().flat_map(log_paths))
            .map(read)
            .buffer_unordered(CONCURRENT_REQUESTS);
        while let Some((name, log)) = logs.next().await {
            match log {
                Ok(Some(log)) => {
                    // The size limit can cut a secret in two, and the redactor would miss the
                    // remaining part.
                    let whole = if log.len() < MAX_LOG_BYTES {
                        &log
                    } else {
                        log.rsplit_once('\n').unwrap_or_default().0
                    };
                    self.add_text(name, whole).await;
                }
                // The pod has been deleted since it was listed.
                Ok(None) => {}
                Err(error) => self.miss(&name, &error),
            }
        }
    }

    pub(super) fn miss(&mut self, part: &str, error: &Error) {
        self.add_missing(&format!("{part}: {}", error.problem()));
    }

    pub(super) fn add_missing(&mut self, line: &str) {
        let line = one_line(&self.redactor.text(line), usize::MAX);
        self.missing.push(line);
    }

    /// Writes the archive. Returns the numbers of objects and logs, and what is missing.
    pub(super) async fn finish(mut self) -> Result<(usize, usize, Vec<String>)> {
        self.missing.sort();
        self.archive
            .add(
                "missing.txt".to_owned(),
                self.missing
                    .iter()
                    .map(|line| format!("{line}\n"))
                    .collect(),
            )
            .await;
        self.archive.finish().await?;
        Ok((self.objects, self.logs, self.missing))
    }
}

fn shareable(kind: Kind, object: &Object) -> Value {
    let is_settings = kind == kinds::CONFIG_MAP
        && ["flux-system/cluster-settings", "flux-system/cluster-state"]
            .contains(&&*object.qualified_name());
    if [kinds::SECRET, kinds::CONFIG_MAP].contains(&kind) && !is_settings {
        let keys: Vec<&String> = object.0["data"]
            .as_object()
            .into_iter()
            .flat_map(|data| data.keys())
            .collect();
        let created = object.text("/metadata/creationTimestamp");
        return json!({ "namespace": object.namespace(), "name": object.name(), "created": created, "keys": keys });
    }
    let mut value = object.0.clone();
    for (parent, field) in OMITTED {
        if let Some(Value::Object(parent)) = value.pointer_mut(parent) {
            parent.shift_remove(*field);
        }
    }
    value
}

/// Returns the file name and the request for each log of a pod.
fn log_paths(pod: &Object) -> Vec<(String, String)> {
    let containers = pod
        .items("/status/initContainerStatuses")
        .iter()
        .chain(pod.items("/status/containerStatuses"));
    let mut logs = Vec::new();
    for container in containers {
        let name = container["name"].as_str().unwrap_or_default();
        let file = format!("logs/{}/{name}", pod.qualified_name());
        let path = format!(
            "{}/{}/log?container={name}",
            kinds::POD.path(pod.namespace()),
            pod.name()
        );
        if container["lastState"]["terminated"].is_object() {
            logs.push((
                format!("{file}.previous.log"),
                format!("{path}&previous=true"),
            ));
        }
        if !container["state"]["waiting"].is_object() {
            logs.push((format!("{file}.log"), path));
        }
    }
    logs
}
