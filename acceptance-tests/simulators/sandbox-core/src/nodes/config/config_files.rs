//! Config files that Talos writes for the API server and the scheduler. They are not part of the
//! resources that describe the pods.

use std::hash::{DefaultHasher, Hash, Hasher};

use serde_json::Value;

use super::MachineConfig;

const AUDIT_POLICY: &str = "KubeAuditPolicyConfig";

/// The documents with the files of the API server.
const DOCUMENTS: [&str; 4] = [
    "KubeAdmissionControlConfig",
    AUDIT_POLICY,
    "KubeAuthenticationConfig",
    "KubeAuthorizerConfig",
];

/// The same settings in `cluster.apiServer`.
const FIELDS: [&str; 3] = ["admissionControl", "auditPolicy", "authorizationConfig"];

/// The levels of audit rules (`pkg/apis/audit/validation` of k8s.io/apiserver).
const AUDIT_LEVELS: [&str; 4] = ["None", "Metadata", "Request", "RequestResponse"];

impl MachineConfig {
    /// Returns a number that changes with the files. It also changes with any setting of the
    /// scheduler, which therefore restarts the API server (`RenderConfigsStaticPodController` in
    /// `internal/app/machined/pkg/controllers/k8s` of Talos).
    pub(crate) fn config_files_version(&self) -> u64 {
        let documents = DOCUMENTS
            .into_iter()
            .flat_map(|kind| self.documents_of(kind))
            .cloned()
            .map(Value::Object);
        let fields = FIELDS
            .into_iter()
            .filter_map(|field| self.at(&["cluster", "apiServer", field]))
            .cloned();
        let mut hasher = DefaultHasher::new();
        for file in documents
            .chain(fields)
            .chain([self.component_settings("kube-scheduler")])
        {
            file.to_string().hash(&mut hasher);
        }
        hasher.finish() >> 48
    }

    /// Returns what a component logs before it exits because of its config files, or `None` if it
    /// accepts them.
    pub(crate) fn config_file_error(&self, component: &str) -> Option<String> {
        let error = self.audit_error().or_else(|| self.webhook_error());
        error.filter(|_| component == "kube-apiserver")
    }

    /// The API server sees only Talos' own files, and those of `extraVolumes`.
    fn webhook_error(&self) -> Option<String> {
        let mut authorizers = self.documents_of("KubeAuthorizerConfig");
        let file = authorizers.find_map(|authorizer| {
            authorizer.get("webhook")?["connectionInfo"]["kubeConfigFile"].as_str()
        })?;
        let settings = self.component_settings("kube-apiserver");
        let volumes = settings["extraVolumes"].as_array().into_iter().flatten();
        let mut mounts = volumes.filter_map(|volume| volume["mountPath"].as_str());
        (!mounts.any(|mount| file.starts_with(mount))).then(|| {
            format!(
                "\"command failed\" err=\"connectionInfo.kubeConfigFile: error loading file: stat {file}: no such file or directory\"\n"
            )
        })
    }

    fn audit_error(&self) -> Option<String> {
        let policy = self
            .document(AUDIT_POLICY)
            .and_then(|document| document.get("configuration"));
        let policy = policy.or_else(|| self.at(&["cluster", "apiServer", "auditPolicy"]));
        let rules = policy?.get("rules")?.as_array()?;
        let levels = rules
            .iter()
            .map(|rule| rule["level"].as_str().unwrap_or_default());
        let (index, level) = levels
            .enumerate()
            .find(|(_, level)| !AUDIT_LEVELS.contains(level))?;
        Some(format!(
            "\"command failed\" err=\"loading audit policy file: rules[{index}].level: Unsupported value: \\\"{level}\\\"\"\n"
        ))
    }
}
