//! Answers the plugin. [`Request`] describes each command.

pub(crate) mod backups;
pub(crate) mod compare;
pub(crate) mod state;
pub(crate) mod step;

use anyhow::{Result, anyhow};
use inferadb_agent_protocol::Request;

use crate::context::Context;
use crate::database::Database;
use crate::http::{cluster_client, fetch};

/// Returns the exit code.
pub(crate) async fn answer(context: &Context, request: Request) -> Result<u8> {
    let answer = match request {
        Request::Step(step) => return step::take(context, &step).await,
        Request::State {
            cluster_file,
            region,
        } => {
            let region = region.parse().map_err(|error| anyhow!("{error}"))?;
            let state = state::read(Database::new(context, &cluster_file), region).await?;
            serde_json::to_string(&state)?
        }
        Request::Health { url } => fetch(cluster_client()?.get(url)).await?,
        Request::Compare { original, copy } => {
            let [original, copy] = [&original, &copy].map(|it| Database::new(context, it));
            compare::standby(original, copy).await?
        }
        Request::Backups {
            written_before,
            request,
        } => backups::answer(context, request, written_before.as_deref()).await?,
    };
    context.host.print(&answer);
    Ok(0)
}
