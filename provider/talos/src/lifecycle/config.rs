//! Applying machine configs to running nodes.

use std::time::Duration;

use tokio::{sync::Mutex, time::Instant};

use super::{Error, Operation, wait::Check};
use crate::{
    client::{self, ApplyMode, Client, RebootMode, Stage},
    yaml::{self, Value},
};

const STEP: &str = "Applying the machine config";
const APPLY_TIMEOUT: Duration = Duration::from_secs(30);

/// Timeout of a call to a node that reboots. Its connections stay half-open.
pub(super) const REBOOT_POLL_TIMEOUT: Duration = Duration::from_secs(2);

/// A reboot that has not begun after this time is requested again.
const REBOOT_START_TIMEOUT: Duration = Duration::from_mins(1);

impl Operation<'_> {
    /// Applies `config` without a reboot, even if the node already uses it. This also replaces a
    /// config that was staged for the next boot. Returns Talos' warnings.
    pub async fn replace_config(&self, node: &str, config: &str) -> Result<Vec<String>, Error> {
        let client = &self.talos.node(node);
        let warnings = self
            .send_config(client, config, ApplyMode::NoReboot)
            .await?;
        // An established connection can outlast a config that admits no new one.
        client.disconnect().await;
        self.wait_for_config(node, config).await?;
        Ok(warnings)
    }

    /// Stores `config` on a node for its next boot. Reboot it with [`Operation::reboot_node`], or
    /// restart its container. Then call [`Operation::wait_for_config`]. Returns Talos' warnings.
    pub async fn stage_config(&self, node: &str, config: &str) -> Result<Vec<String>, Error> {
        self.send_config(&self.talos.node(node), config, ApplyMode::Staged)
            .await
    }

    /// Waits until a node uses this config.
    pub async fn wait_for_config(&self, node: &str, config: &str) -> Result<(), Error> {
        let client = &self.talos.node(node);
        self.poll_node(STEP, || async move {
            if uses_config(client, config).await? {
                return Ok(Check::Ready(()));
            }
            Ok(Check::Pending(format!(
                "`{node}` still uses the previous config"
            )))
        })
        .await
    }

    /// Reboots a node, and waits until it responds again. Drain it first.
    ///
    /// Every call reboots. After an interruption, the caller decides whether that is still needed.
    pub async fn reboot_node(&self, node: &str) -> Result<(), Error> {
        const STEP: &str = "Rebooting the node";
        let boot_id = self.boot_id(node).await?;
        (self.progress)(&format!("{STEP}: `{node}` reboots"));
        self.reboot(STEP, &self.talos.node(node), &boot_id, RebootMode::Default)
            .await
    }

    /// Returns the kernel's boot ID of a node, which changes with every reboot.
    pub async fn boot_id(&self, node: &str) -> Result<String, Error> {
        let client = &self.talos.node(node);
        self.poll_node("Reading the boot ID", || async move {
            client.boot_id().await.map(Check::Ready)
        })
        .await
    }

    /// Checks that a node accepts a config.
    pub(super) async fn dry_run(
        &self,
        node: &Client,
        config: &str,
        mode: ApplyMode,
    ) -> Result<(), Error> {
        let node = &node.with_timeout(APPLY_TIMEOUT);
        self.poll_node(STEP, || async move {
            node.dry_run_configuration(config, mode)
                .await
                .map(Check::Ready)
        })
        .await
    }

    /// Sends a config after a dry run, which rejects an invalid one before anything changes.
    async fn send_config(
        &self,
        node: &Client,
        config: &str,
        mode: ApplyMode,
    ) -> Result<Vec<String>, Error> {
        let node = &node.with_timeout(APPLY_TIMEOUT);
        self.dry_run(node, config, mode).await?;
        // Applying the same config twice is harmless, so this can be retried if the response is
        // lost.
        self.poll_node(STEP, || async move {
            node.apply_configuration(config, mode)
                .await
                .map(Check::Ready)
        })
        .await
    }

    /// Reboots a node and waits until its boot ID is no longer `boot_id`.
    pub(super) async fn reboot(
        &self,
        step: &'static str,
        node: &Client,
        boot_id: &str,
        mode: RebootMode,
    ) -> Result<(), Error> {
        let requested = &Mutex::new(None::<Instant>);
        self.poll_node(step, || async move {
            let reader = node.with_timeout(REBOOT_POLL_TIMEOUT);
            if reader.boot_id().await? != boot_id {
                return Ok(Check::Ready(()));
            }
            let mut requested = requested.lock().await;
            let overdue = requested.is_none_or(|at| at.elapsed() > REBOOT_START_TIMEOUT);
            if overdue && reader.machine_status().await?.stage != Stage::Rebooting {
                node.reboot(mode).await?;
                *requested = Some(Instant::now());
            }
            Ok(Check::Pending(format!(
                "`{}` is shutting down",
                node.address()
            )))
        })
        .await
    }
}

/// Returns whether the node uses this config: the same text or equal documents.
pub(super) async fn uses_config(node: &Client, config: &str) -> Result<bool, client::Error> {
    let running = node.machine_config().await?;
    Ok(equal_documents(&running, config))
}

/// Compares documents regardless of key order, comments and quoting. Invalid YAML equals only
/// itself.
fn equal_documents(a: &str, b: &str) -> bool {
    a == b
        || matches!((yaml::parse(a), yaml::parse(b)), (Ok(a), Ok(b))
            if a.len() == b.len() && a.iter().zip(&b).all(|(a, b)| equal_values(a, b)))
}

fn equal_values(a: &yaml::Node, b: &yaml::Node) -> bool {
    match (&a.value, &b.value) {
        // Talos converts scalars to the type of their field, so `1` equals `"1"`. Null does not
        // equal `"null"`.
        (Value::Scalar(x), Value::Scalar(y)) => {
            a.is_null() == b.is_null() && (a.is_null() || x.text == y.text)
        }
        (Value::List(x), Value::List(y)) => {
            x.len() == y.len() && x.iter().zip(y).all(|(x, y)| equal_values(x, y))
        }
        (Value::Map(x), Value::Map(y)) => {
            x.len() == y.len()
                && x.iter().all(|entry| {
                    b.get(&entry.key)
                        .is_some_and(|value| equal_values(&entry.value, value))
                })
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::equal_documents;

    #[test]
    fn ignores_comments_order_and_quotes() {
        assert!(equal_documents(
            "a: 1\nb: {c: x}\n---\nkind: K\n",
            "# words\nb:\n    c: \"x\"\na: 1\n---\nkind: K\n"
        ));
    }

    #[test]
    fn detects_different_values_and_documents() {
        assert!(!equal_documents("a: 1\n", "a: 2\n"));
        assert!(!equal_documents("a: 1\n", "a: 1\n---\nkind: K\n"));
        assert!(!equal_documents("a: null\n", "a: \"null\"\n"));
        assert!(!equal_documents("a: [x, y]\n", "a: [y, x]\n"));
        assert!(!equal_documents("a: {b: c}\n", "a: {b: c, d: e}\n"));
    }
}
