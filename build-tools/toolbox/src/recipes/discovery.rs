//! Google's discovery documents, against which the sandbox checks calls. Google's Go client
//! contains them.

use std::path::Path;

use anyhow::Result;
use serde_json::Value;

use crate::sources::go::Go;

pub(super) const MODULE: &str = "oracles/cloud-clients";

const SERVICES: [&str; 8] = [
    "cloudresourcemanager",
    "compute",
    "dns",
    "iam",
    "iamcredentials",
    "secretmanager",
    "storage",
    "sts",
];

pub(super) fn copy_all(go: &Go<'_>, target: &Path) -> Result<()> {
    let sh = go.sh;
    let (module, _) = go.download(MODULE, "google.golang.org/api")?;
    for service in SERVICES {
        let mut document = serde_json::from_str(
            &sh.read_file(module.join(format!("{service}/v1/{service}-api.json")))?,
        )?;
        remove_prose(&mut document);
        sh.write_file(target.join(format!("{service}.json")), document.to_string())?;
    }
    Ok(())
}

/// Every test parses the documents, and descriptions are most of their size.
fn remove_prose(value: &mut Value) {
    if let Value::Object(fields) = value {
        fields.retain(|name, field| {
            field.is_object()
                || !["description", "enumDescriptions", "scopes"].contains(&name.as_str())
        });
        fields.values_mut().for_each(remove_prose);
    }
}
