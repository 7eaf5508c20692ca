//! The folder of the new cluster. It is a copy of another cluster of the environment, with the
//! settings of the new region.

use inferadb_fleet::error::{Error, Result};
use inferadb_fleet::repository::tree::Tree;
use inferadb_fleet::secrets::sops;
use inferadb_go_compat::yaml::{self, Node};

use super::changes::Changes;
use super::cidr_blocks::CidrBlocks;
use super::cluster_settings::{ClusterSettings, parse_data, text_values};
use super::error::RegionError;
use super::region::Region;
use crate::{Environment, Placement, Values};

const MAX_BUCKET_NAME: usize = 63;

/// Returns the settings of the new cluster. After an apply, Terraform's output `cluster_settings`
/// has the same.
pub(super) fn settings(
    tree: &Tree,
    template: &ClusterSettings,
    region: &Region,
    cidr_blocks: &CidrBlocks,
) -> Result<Vec<(String, String)>> {
    let bucket = backup_bucket(template, region)?;
    let mut settings = template.values.clone();
    let environment = Environment::from_tree(tree, template.require("ENVIRONMENT")?)?;
    let cluster = template.cluster_in(&region.name)?;
    let placement = Placement {
        provider_type: region.provider,
        provider_region: region.provider_region.clone(),
        aws_region: region.aws_region.clone(),
    };
    let mut changes = environment.cloud_settings(
        &Values::read(&environment)?.unwrap_or_default(),
        &region.name,
        &cluster,
        &placement,
    )?;
    changes.extend([
        ("CLUSTER_NAME", cluster),
        ("DATABASE_ROLE", "standby".to_owned()),
        ("REGION", region.name.clone()),
        ("POD_CIDR", cidr_blocks.pods.to_string()),
        ("FDB_BACKUP_URL", backup_url(template, region, &bucket)?),
        ("FDB_BACKUP_BUCKET", bucket),
    ]);
    for (key, value) in changes {
        match settings.iter_mut().find(|(name, _)| name == key) {
            Some((_, old)) => *old = value,
            None => return Err(template.unexpected(format!("`{key}` is missing"))),
        }
    }
    Ok(settings)
}

/// Returns the name of the bucket for backups, or an empty name if the environment has no backups.
fn backup_bucket(template: &ClusterSettings, region: &Region) -> Result<String> {
    let existing = template.require("FDB_BACKUP_BUCKET")?;
    let environment = template.require("ENVIRONMENT")?;
    if existing.is_empty() {
        return Ok(String::new());
    }
    let suffix = |region: &str| format!("-{environment}-{region}-fdb-backup");
    let Some(prefix) = existing.strip_suffix(&suffix(template.require("REGION")?)) else {
        let format = "PREFIX-ENVIRONMENT-REGION-fdb-backup";
        return Err(template.unexpected(format!(
            "`FDB_BACKUP_BUCKET` is `{existing}`, which does not have the format {format}"
        )));
    };
    let bucket = format!("{prefix}{}", suffix(&region.name));
    let replica = format!("{bucket}-replica");
    if replica.len() > MAX_BUCKET_NAME {
        return Err(RegionError::NameTooLong {
            name: replica,
            what: "the backup replica bucket",
            max: MAX_BUCKET_NAME,
        }
        .into());
    }
    Ok(bucket)
}

/// Returns FoundationDB's URL of the bucket.
fn backup_url(template: &ClusterSettings, region: &Region, bucket: &str) -> Result<String> {
    let existing = template.require("FDB_BACKUP_URL")?;
    let environment = template.require("ENVIRONMENT")?;
    if existing.is_empty() && bucket.is_empty() {
        return Ok(String::new());
    }
    let url = |host: &str, name: &str, bucket: &str, region: &str| {
        format!(
            "blobstore://@{host}/{environment}-{name}?bucket={bucket}&region={region}&secure_connection=1"
        )
    };
    let aws_region = template.require("AWS_REGION")?;
    let setting = |key: &str| template.get(key).unwrap_or_default();
    let is_expected = |host: &&str| {
        existing
            == url(
                host,
                setting("REGION"),
                setting("FDB_BACKUP_BUCKET"),
                aws_region,
            )
    };
    let host = existing
        .strip_prefix("blobstore://@")
        .and_then(|rest| rest.split_once('/'))
        .map(|(host, _)| host);
    match host.filter(is_expected) {
        Some(host) if host.contains(aws_region) => {
            let host = host.replace(aws_region, &region.aws_region);
            Ok(url(&host, &region.name, bucket, &region.aws_region))
        }
        _ => Err(template.unexpected(format!(
            "`FDB_BACKUP_URL` is `{existing}`, which does not match the other settings"
        ))),
    }
}

/// Adds the folder of the new cluster.
pub(super) fn add_folder(
    tree: &Tree,
    template: &ClusterSettings,
    folder: &str,
    settings: &[(String, String)],
    changes: &mut Changes<'_>,
) -> Result<()> {
    for path in tree.files_below(&template.folder) {
        let content = tree.bytes(path)?;
        if sops::is_encrypted_file(path, &content) {
            return Err(RegionError::Encrypted(path.to_owned()).into());
        }
        let content = if path == template.path {
            replace_settings(path, &tree.text(path)?, settings)?.into_bytes()
        } else if path == template.sync_file {
            replace_sync_path(path, &tree.text(path)?, &template.folder, folder)?.into_bytes()
        } else {
            content
        };
        changes.add(
            format!("{folder}{}", &path[template.folder.len()..]),
            content,
        );
    }
    Ok(())
}

/// Replaces values line by line, which keeps comments and the order.
fn replace_settings(path: &str, text: &str, settings: &[(String, String)]) -> Result<String> {
    let data = parse_data(path, text)?;
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    for (key, value) in settings {
        let entry = data
            .entry(key)
            .filter(|entry| entry.value.text() != Some(value));
        if let Some(entry) = entry
            && let Some(line) = entry
                .line
                .checked_sub(1)
                .and_then(|index| lines.get_mut(index))
        {
            let indent: String = line.chars().take_while(|c| *c == ' ').collect();
            *line = format!("{indent}{key}: {}", serde_json::Value::from(value.as_str()));
        }
    }
    let text = lines.join("\n") + "\n";
    if text_values(&parse_data(path, &text)?) == settings {
        return Ok(text);
    }
    let problem = "each setting must be on a single line of its own".to_owned();
    Err(RegionError::UnexpectedSettings {
        path: path.to_owned(),
        problem,
    }
    .into())
}

/// Replaces the path that Flux syncs.
fn replace_sync_path(path: &str, text: &str, old_folder: &str, new_folder: &str) -> Result<String> {
    let unexpected = |problem: String| RegionError::UnexpectedSettings {
        path: path.to_owned(),
        problem,
    };
    let parse = |text: &str| {
        yaml::parse(text).map_err(|source| Error::Yaml {
            path: path.to_owned(),
            source,
        })
    };
    let sync_path = |documents: &[Node]| {
        let mut paths = documents.iter().filter_map(|document| {
            let sync = document.at(&["spec", "sync"]).or(document.at(&["spec"]))?;
            sync.entry("path").cloned()
        });
        paths.find_map(|entry| Some((entry.line, entry.value.text()?.to_owned())))
    };
    let Some((line, old)) = sync_path(&parse(text)?) else {
        return Err(unexpected("it has no `path` to sync".to_owned()).into());
    };
    let new = old.replace(old_folder, new_folder);
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    if let Some(line) = line.checked_sub(1).and_then(|index| lines.get_mut(index)) {
        *line = line.replace(&old, &new);
    }
    let text = lines.join("\n") + "\n";
    if old.contains(old_folder) && sync_path(&parse(&text)?).is_some_and(|(_, path)| path == new) {
        return Ok(text);
    }
    Err(unexpected(format!("it syncs `{old}` instead of `{old_folder}`")).into())
}
