//! The command `compare`.

use std::time::Duration;

use anyhow::Result;
use inferadb_agent_protocol::Key;

use crate::database::Database;
use crate::sample::{COPY_LIMIT, ORIGINAL_LIMIT, Sample, all_prefixes, conclude};

const MAX_ROUNDS: usize = 10;
const PAUSE: Duration = Duration::from_secs(1);

/// Returns the result as a sentence.
///
/// A standby cannot be read at a version of the original. So a key is only wrong if it has one
/// value in all samples of the original, and in no sample of the copy. A value can change and
/// return between two samples, so the suspects are read several times.
pub(crate) async fn standby(original: Database<'_>, copy: Database<'_>) -> Result<String> {
    let mut suspects = Sample::read(original, all_prefixes(), ORIGINAL_LIMIT).await?;
    let mut equal = 0;
    for _ in 0..MAX_ROUNDS {
        await_new_heartbeat(copy).await?;
        let copied = Sample::read(copy, suspects.prefixes(), COPY_LIMIT).await?;
        let missing = suspects.without(&copied);
        equal += suspects.len() - missing.len();
        let current = Sample::read(original, missing.prefixes(), COPY_LIMIT).await?;
        suspects = missing.common_with(&current);
        if suspects.len() == 0 {
            break;
        }
    }
    conclude(equal + suspects.len(), suspects.len())
}

async fn await_new_heartbeat(copy: Database<'_>) -> Result<()> {
    let context = copy.context;
    let now = context.host.now().as_millis();
    context
        .wait_until("the standby has a new heartbeat", PAUSE, async || {
            let heartbeat: Option<u128> = copy.values().await?.parse(Key::Heartbeat)?;
            Ok(heartbeat.filter(|time| *time > now).map(drop))
        })
        .await
}
