//! The pod `dr-agent` of a standby, the only one that reaches both databases.
//!
//! One container finds both `cluster_files`, and runs the `check`. It tells the containers of the
//! DR agents through a `folder` in which direction their `supervisor` may run them.

pub(crate) mod check;
pub(crate) mod cluster_files;
pub(crate) mod echo;
pub(crate) mod folder;
pub(crate) mod supervisor;

use std::time::Duration;

use anyhow::Result;

use crate::context::Context;
use cluster_files::Discovery;
use folder::Folder;

const PAUSE: Duration = Duration::from_secs(5);

pub(crate) async fn run(context: &Context, folder: &Folder) -> Result<()> {
    let discovery = Discovery::new(context)?;
    let rounds = context.repeat("The link", PAUSE, async || {
        // The check runs in any case, because the agents stop without it.
        let refreshed = discovery.refresh(folder).await;
        let checked = check::round(context, folder).await;
        checked.and(refreshed)
    });
    Err(rounds.await)
}
