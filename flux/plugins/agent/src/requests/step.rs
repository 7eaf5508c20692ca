//! The command `step`. It compares in the pod, so a pause of the plugin cannot come between the
//! check and the change.

use std::time::Duration;

use anyhow::Result;
use futures_util::future::{pending, select_all};
use inferadb_agent_protocol::{Entry, Key, Step};

use crate::context::Context;
use crate::context::client::Access;
use crate::database::{Database, HasChanged, apply, expect, store_format};

const LEASE_PAUSE: Duration = Duration::from_secs(2);

/// Returns the exit code of the step's program, or zero.
pub(crate) async fn take(context: &Context, step: &Step) -> Result<u8> {
    let database = Database::new(context, &step.cluster_file);
    let mut guards = vec![(database, step.expect.as_slice())];
    if let Some(file) = &step.source {
        let source = Database::new(context, file);
        check(source, &step.expect_source).await?;
        guards.push((source, &step.expect_source));
    }
    database
        .transact(Access::Admin, async |transaction| {
            expect(&*transaction, &step.expect).await?;
            if let Some(last) = step.before
                && transaction.version().await? > last
            {
                return Err(HasChanged("the observation is too old".to_owned()).into());
            }
            if !step.commit.is_empty() {
                store_format(&*transaction).await?;
                apply(&*transaction, &step.commit);
                transaction.commit().await?;
            }
            Ok(())
        })
        .await?;
    if step.program.is_empty() {
        return Ok(0);
    }

    // FoundationDB's programs have transactions of their own, and outlive the plugin.
    let command: Vec<&str> = step.program.iter().map(String::as_str).collect();
    let losses = guards
        .into_iter()
        .map(|it| Box::pin(await_loss_of_lease(it)));
    tokio::select! {
        code = context.host.run(&command) => code,
        _ = select_all(losses) => Err(HasChanged(format!("{} was stopped", step.name)).into()),
    }
}

async fn check(database: Database<'_>, expected: &[Entry]) -> Result<()> {
    database
        .transact(Access::Admin, async |it| expect(&*it, expected).await)
        .await
}

async fn await_loss_of_lease((database, expected): (Database<'_>, &[Entry])) {
    let Some(lease) = expected.iter().find(|entry| entry.0 == Key::Lease) else {
        return pending().await;
    };
    loop {
        database.context.host.sleep(LEASE_PAUSE).await;
        // A recovery, which some programs cause, takes no lease away.
        let result = check(database, std::slice::from_ref(lease)).await;
        if result.is_err_and(|error| error.is::<HasChanged>()) {
            return;
        }
    }
}
