//! What all parts of the simulator share, and the tasks of each node.

use std::collections::{BTreeMap, HashMap};
use std::future::Future;
use std::net::Ipv4Addr;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::config::Libraries;
use super::state::{SharedState, Stage};
use super::timing::Timing;
use crate::image_factory::schematics::Schematics;
use crate::ledger::Ledger;

/// The tasks of one instance.
#[derive(Clone)]
struct Tasks {
    /// Cancelled when the instance is terminated.
    terminated: CancellationToken,
    /// Cancelled when the node loses power. The next boot has a new token.
    powered_off: CancellationToken,
    tracker: TaskTracker,
}

pub(crate) struct Runtime {
    pub(crate) ledger: Ledger,
    pub(crate) timing: Timing,
    pub(crate) libraries: Libraries,
    pub(crate) state: SharedState,
    pub(crate) schematics: Schematics,
    tasks: Mutex<HashMap<String, Tasks>>,
    /// Loopback addresses that stand in for addresses of other networks.
    listen_addresses: Mutex<BTreeMap<Ipv4Addr, Ipv4Addr>>,
}

impl Runtime {
    pub(crate) fn new(ledger: Ledger, timing: &Timing) -> Self {
        Self {
            ledger,
            timing: *timing,
            libraries: Libraries::find(),
            state: SharedState::default(),
            schematics: Schematics::default(),
            tasks: Mutex::default(),
            listen_addresses: Mutex::default(),
        }
    }

    fn tasks(&self) -> MutexGuard<'_, HashMap<String, Tasks>> {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prepares an instance for [`Runtime::spawn`].
    pub(crate) fn add(&self, id: &str) {
        let terminated = CancellationToken::new();
        let tasks = Tasks {
            powered_off: terminated.child_token(),
            terminated,
            tracker: TaskTracker::new(),
        };
        self.tasks().insert(id.to_owned(), tasks);
    }

    /// Stops all tasks of an instance. The future completes when they have ended.
    pub(crate) fn remove(&self, id: &str) -> impl Future<Output = ()> + Send + use<> {
        let tasks = self.tasks().remove(id);
        async move {
            if let Some(tasks) = tasks {
                tasks.terminated.cancel();
                tasks.tracker.close();
                tasks.tracker.wait().await;
            }
        }
    }

    /// Stops the tasks of all instances.
    pub(crate) fn stop(&self) {
        for tasks in self.tasks().values() {
            tasks.terminated.cancel();
        }
    }

    /// Runs a task until the node loses power.
    pub(crate) fn spawn(&self, id: &str, task: impl Future<Output = ()> + Send + 'static) {
        let powered_off = self.powered_off(id);
        self.spawn_until_terminated(id, async move {
            tokio::select! {
                () = powered_off.cancelled() => {}
                () = task => {}
            }
        });
    }

    /// Runs a task until the instance is terminated.
    pub(crate) fn spawn_until_terminated(
        &self,
        id: &str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        let Some(tasks) = self.tasks().get(id).cloned() else {
            return;
        };
        tasks.tracker.spawn(async move {
            tokio::select! {
                () = tasks.terminated.cancelled() => {}
                () = task => {}
            }
        });
    }

    /// Returns a token that is cancelled when the node loses power.
    pub(crate) fn powered_off(&self, id: &str) -> CancellationToken {
        self.tasks()
            .get(id)
            .map_or_else(cancelled, |tasks| tasks.powered_off.clone())
    }

    /// Cuts the power of a node. Open connections hang.
    pub(crate) fn cut_power(&self, id: &str) {
        self.stop_boot(id);
        self.state.update(|state| state.power_off(id));
    }

    fn stop_boot(&self, id: &str) {
        if let Some(tasks) = self.tasks().get_mut(id) {
            tasks.powered_off.cancel();
            tasks.powered_off = tasks.terminated.child_token();
        }
    }

    /// Shuts a node down, and boots it again if it should reboot. Does nothing if the node is
    /// already shutting down.
    pub(crate) async fn shut_down(&self, id: &str, boot: u64, reboot: bool) {
        let started = self.state.update(|state| {
            let Some(node) = state.in_boot(id, boot) else {
                return false;
            };
            if matches!(node.stage, Stage::Rebooting | Stage::ShuttingDown) {
                return false;
            }
            node.stage = if reboot {
                Stage::Rebooting
            } else {
                Stage::ShuttingDown
            };
            if node.installing {
                state.violations.push(format!(
                    "instance `{id}` was shut down while an installer wrote to its disk"
                ));
            }
            state.interrupt_pods(id);
            true
        });
        if !started {
            return;
        }
        sleep(self.timing.down).await;
        self.stop_boot(id);
        self.state.update(|state| {
            if let Some(node) = state.nodes.get_mut(id) {
                node.power_off();
                // The host sees this and boots the node.
                node.rebooting = reboot;
            }
        });
    }

    /// Listens on a loopback address instead of the address of a container.
    pub(crate) fn listen_at(&self, address: Ipv4Addr, loopback: Ipv4Addr) {
        self.listen_addresses
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(address, loopback);
    }

    /// Returns the address to listen on for an address of a node.
    pub(crate) fn listen_address(&self, address: Ipv4Addr) -> Ipv4Addr {
        self.listen_addresses
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .get(&address)
            .copied()
            .unwrap_or(address)
    }
}

fn cancelled() -> CancellationToken {
    let token = CancellationToken::new();
    token.cancel();
    token
}
