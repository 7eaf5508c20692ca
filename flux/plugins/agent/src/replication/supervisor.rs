//! Runs `dr_agent` while the check allows it. It reads its cluster files only once, so it is
//! restarted when one changes.

use std::time::Duration;

use anyhow::Result;
use clap::ValueEnum;
use inferadb_recovery::pods::Link;

use super::folder::{CHECKED, DESTINATION, Folder, LOCAL, SOURCE};
use crate::context::Context;

const PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Direction {
    /// From the active region into this one.
    In,
    /// From this region into the active one, as `fdbdr switch` requires.
    Back,
}

/// Only ends if `dr_agent` does.
pub(crate) async fn run(
    context: &Context,
    folder: &Folder,
    direction: Direction,
    options: &[String],
) -> Result<()> {
    let names = match direction {
        Direction::In => [SOURCE, LOCAL],
        Direction::Back => [LOCAL, DESTINATION],
    };
    let [source, destination] = names.map(|name| folder.path(name));
    let mut command = vec![
        "dr_agent",
        "--source",
        &source,
        "--destination",
        &destination,
    ];
    command.extend(options.iter().map(String::as_str));
    loop {
        let permission = read_permission(context, folder, names).await;
        if permission.is_none() {
            context.host.sleep(PAUSE).await;
            continue;
        }
        let withdrawal = async {
            while read_permission(context, folder, names).await == permission {
                context.host.sleep(PAUSE).await;
            }
        };
        tokio::select! {
            error = context.keep_running(&command) => return Err(error),
            () = withdrawal => context.host.print(
                "A cluster file has changed, or the active database was not checked for 30 \
                 seconds. Stopped dr_agent.",
            ),
        }
    }
}

/// Returns the content of both cluster files, if a recent check has allowed them.
async fn read_permission(
    context: &Context,
    folder: &Folder,
    [source, destination]: [&str; 2],
) -> Option<[String; 2]> {
    let read = async |name| folder.read(name).await.ok()?;
    let checked = Duration::from_millis(read(CHECKED).await?.parse().ok()?);
    // Setting the clock back must not extend the permission.
    (context.host.now().abs_diff(checked) < Link::VALIDITY).then_some(())?;
    Some([read(source).await?, read(destination).await?])
}
