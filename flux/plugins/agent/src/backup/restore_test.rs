//! Restores the backup into an empty database on loopback, and compares it with the live database,
//! which it only reads.

use std::path::Path;
use std::time::Duration;

use anyhow::{Result, anyhow};
use inferadb_agent_protocol::{BackupStatus, Change, Key};

use crate::context::Context;
use crate::context::client::Access;
use crate::database::{Database, SECRET, apply, new_stamp};
use crate::sample::{COPY_LIMIT, Sample, conclude};

const ADDRESS: &str = "127.0.0.1:4689";
const PAUSE: Duration = Duration::from_secs(10);

/// Prints the result when it is dropped, so also if the pod is stopped.
struct Outcome<'a> {
    context: &'a Context,
    has_passed: bool,
}

impl Drop for Outcome<'_> {
    fn drop(&mut self) {
        let line = format!("fdb_restore_test_success {}", u8::from(self.has_passed));
        self.context.host.print(&line);
    }
}

/// `scratch` is an empty folder, which the kubelet deletes however the pod ends.
pub(crate) async fn run(context: &Context, scratch: &Path) -> Result<()> {
    let mut outcome = Outcome {
        context,
        has_passed: false,
    };
    let file = context.require("FDB_CLUSTER_FILE")?;
    let live = Database::new(context, &file);
    let (original, version) = Sample::read_one_version(live).await?;
    let url = await_backup(live, version.try_into()?).await?;

    let path = |name| scratch.join(name).to_string_lossy().into_owned();
    let [file, data, logs] = ["empty.cluster", "data", "logs"].map(path);
    tokio::fs::write(&file, format!("restore:test@{ADDRESS}\n")).await?;
    tokio::fs::create_dir(&data).await?;
    tokio::fs::create_dir(&logs).await?;
    let server = [
        &[
            "fdbserver",
            "--cluster-file",
            &file,
            "--public-address",
            ADDRESS,
        ][..],
        &["--datadir", &data, "--logdir", &logs],
        &["--memory", "4GiB", "--cache-memory", "512MiB"],
    ]
    .concat();
    let restored = tokio::select! {
        error = context.keep_running(&server) => Err(error),
        sample = restore(Database::new(context, &file), &url, version, &original) => sample,
    }?;
    let summary = conclude(original.len(), original.without(&restored).len())?;
    context.host.print(&summary);
    outcome.has_passed = true;
    Ok(())
}

/// Returns the URL of the backup, once it has a version.
async fn await_backup(live: Database<'_>, version: i64) -> Result<String> {
    let event = format!("the backup includes version {version}");
    let check = async || {
        Ok(match live.backup_status().await? {
            BackupStatus::Running {
                url,
                latest: Some(point),
                ..
            } if point.version >= version => url,
            _ => None,
        })
    };
    live.context.wait_until(&event, PAUSE, check).await
}

async fn restore(
    empty: Database<'_>,
    url: &str,
    version: u64,
    original: &Sample,
) -> Result<Sample> {
    let Database { context, file } = empty;
    let configure = "configure new single ssd-2";
    context
        .check(&[
            "fdbcli",
            "-C",
            file,
            "--timeout",
            "120",
            "--exec",
            configure,
        ])
        .await?;
    let version = version.to_string();
    let agent = ["backup_agent", "-C", file];
    let start = [
        &["fdbrestore", "start", "--dest-cluster-file", file][..],
        &["-r", url, "--version", &version, "--waitfordone"],
    ]
    .concat();
    tokio::select! {
        error = context.keep_running(&agent) => Err(error),
        result = context.check(&start) => result,
    }?;
    // Unrelated data can never lock its original.
    let region = "restore-test".parse().map_err(|error| anyhow!("{error}"))?;
    let changes = [Change::set(Key::Stamp, new_stamp(region))];
    empty
        .commit_if(Access::Admin, &[], |transaction| {
            apply(transaction, &changes);
            transaction.clear(SECRET);
        })
        .await?;
    Sample::read(empty, original.prefixes(), COPY_LIMIT).await
}
