//! The command `export`.

use std::path::{Path, PathBuf};

use clap::Args;
use clouds::encryption::EncryptionKey;
use talos::credentials::ADMIN_ROLE;
use talos::secrets::ClusterDetails;
use tf_provider::{Diagnostic, Diagnostics};
use tokio::io::AsyncWriteExt;
use zeroize::Zeroizing;

use super::credentials::Context;
use super::{cluster_id, print};
use crate::cluster::ExistingCluster;
use crate::diagnostics;
use crate::ids::MemberId;
use crate::provider_data::ProviderData;

/// As long as a talosconfig from `talosctl gen config` is valid.
const LIFETIME: time::Duration = time::Duration::days(365);

/// Write what you need to manage a cluster without this provider
///
/// The directory gets `secrets.yaml`, a `talosconfig` that is valid for a year, the machine
/// config of each node, and `images.txt` with each node's schematic or installer. Whoever has these files controls the cluster.
/// With `INFERADB_ENCRYPTION_KEY`, it also gets `secrets.encrypted`, which you can upload for
/// `restore_from`.
#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    /// `id` of the `inferadb_cluster`, such as `lab/metal/local/lab/lab`
    #[arg(value_name = "CLUSTER_ID", value_parser = cluster_id)]
    cluster_id: String,
    /// Directory to create. Only you can read it
    #[arg(long, short, value_name = "DIR")]
    output: PathBuf,
}

pub(super) async fn run(
    provider: &ProviderData,
    args: &ExportArgs,
) -> Result<Zeroizing<String>, Diagnostics> {
    let id = MemberId::parse(&args.cluster_id)
        .map_err(|error| Diagnostic::error("Invalid cluster ID").detail(error.to_string()))?;
    let cluster = ExistingCluster::read(provider, id, "`CLUSTER_ID`").await?;
    let secrets = cluster.secrets().await?;
    let roles = [ADMIN_ROLE.to_owned()];
    let talosconfig = Context::talos(provider, &args.cluster_id, LIFETIME, &roles).await?;
    let mut files = vec![
        (
            "secrets.yaml".to_owned(),
            secrets.to_file(&ClusterDetails::default()),
        ),
        ("talosconfig".to_owned(), talosconfig.to_yaml()?),
    ];
    let mut images = Vec::new();
    for (name, node) in cluster.export_nodes(&secrets).await? {
        match node {
            Ok(node) => {
                images.push(match (node.installer, node.schematic) {
                    (Some(installer), _) => format!("{name}: installer {installer}\n"),
                    (None, Some(id)) => format!("{name}: schematic {id}\n"),
                    (None, None) => format!("{name}: no schematic\n"),
                });
                files.push((format!("{name}.yaml"), node.config));
            }
            Err(error) => print(&format!("warning: `{name}.yaml` is missing: {error}.")),
        }
    }
    files.push(("images.txt".to_owned(), images.concat().into()));
    let as_bytes =
        |(name, text): (String, Zeroizing<String>)| (name, text.as_bytes().to_vec().into());
    let mut files: Vec<_> = files.into_iter().map(as_bytes).collect();
    // Without its config contract, a restored cluster could not decrypt Kubernetes' Secrets.
    let for_restore = secrets.to_file(&cluster.details());
    let encrypt = move || {
        let key = EncryptionKey::from_environment()?;
        key.map(|key| key.encrypt(for_restore.as_bytes()))
            .transpose()
    };
    let summary = "Cannot encrypt the secrets";
    let encrypted = tokio::task::spawn_blocking(encrypt)
        .await
        .map_err(|error| Diagnostic::error(summary).detail(error.to_string()).bug())?
        .map_err(|error| diagnostics::read_error(summary, &error))?;
    files.extend(encrypted.map(|file| ("secrets.encrypted".to_owned(), Zeroizing::new(file))));
    let folder = args.output.display();
    write(&args.output, &files).await.map_err(|error| {
        Diagnostic::error(format!("Cannot write `{folder}`")).detail(format!(
            "{error}. Choose a directory that does not exist yet."
        ))
    })?;
    print(&format!(
        "Wrote {} files to `{folder}`. Keep them secret.",
        files.len()
    ));
    Ok(Zeroizing::default())
}

/// The folder only gets its name when it is complete. A part of an export would look like a whole one.
async fn write(folder: &Path, files: &[(String, Zeroizing<Vec<u8>>)]) -> std::io::Result<()> {
    if tokio::fs::try_exists(folder).await? {
        return Err(std::io::ErrorKind::AlreadyExists.into());
    }
    let partial = folder.with_added_extension(format!("partial-{}", std::process::id()));
    let written = create(&partial, files).await;
    if written.is_err() {
        let _ = tokio::fs::remove_dir_all(&partial).await;
    }
    written?;
    tokio::fs::rename(partial, folder).await
}

async fn create(folder: &Path, files: &[(String, Zeroizing<Vec<u8>>)]) -> std::io::Result<()> {
    let mut builder = tokio::fs::DirBuilder::new();
    let mut options = tokio::fs::OpenOptions::new();
    #[cfg(unix)]
    {
        builder.mode(0o700);
        options.mode(0o600);
    }
    builder.create(folder).await?;
    options.write(true).create_new(true);
    for (name, content) in files {
        let mut file = options.open(folder.join(name)).await?;
        file.write_all(content).await?;
        // The next command may be the destroy that deletes the only other copy.
        file.flush().await?;
        file.sync_all().await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_failed_export_leaves_nothing_and_can_be_repeated() {
        let parent = tempfile::tempdir().unwrap();
        let folder = parent.path().join("export/");
        let files = ["first", "missing/second"].map(|name| (name.to_owned(), Zeroizing::default()));
        assert!(write(&folder, &files).await.is_err());
        assert_eq!(parent.path().read_dir().unwrap().count(), 0);

        write(&folder, &files[..1]).await.unwrap();
        assert!(folder.join("first").is_file());
        assert!(write(&folder, &[]).await.is_err());
    }
}
