//! Upgrading Talos on the disk of a node.
//!
//! Since v1.13, [`Operation::install_talos`] installs the new version while everything else on the
//! node runs, and [`Operation::boot_talos`] only reboots. Before, the second step does both.

use std::{fmt, future::Future, time::Duration};

use tokio::{
    sync::Mutex,
    time::{Instant, sleep},
};

use super::{
    Error, Operation,
    config::REBOOT_POLL_TIMEOUT,
    wait::{CALL_TIMEOUT, Check, RetryPolicy},
};
use crate::{
    client::{self, Client, ErrorKind, RebootMode, Stage},
    version::TalosVersion,
};

const INSTALL_STEP: &str = "Installing Talos";
const REBOOT_STEP: &str = "Rebooting into the new version of Talos";

/// How long pulling an installer image and running it may take together. The Image Factory builds
/// an image when it is requested for the first time.
const INSTALL_TIMEOUT: Duration = Duration::from_mins(15);

/// How long a node may take from the request until it runs another version. The firmware of
/// bare-metal instances takes longest.
const REBOOT_TIMEOUT: Duration = Duration::from_mins(30);

/// An upgrade that has not begun after this time is requested again.
const START_TIMEOUT: Duration = Duration::from_mins(1);

/// How long to wait for a node that boots. After that, something keeps it from finishing, which the
/// new version may fix.
const BOOT_TIMEOUT: Duration = Duration::from_mins(5);

/// How often to check that a node still works on a silent call, and when to give up.
const SILENCE_CHECK_INTERVAL: Duration = Duration::from_secs(10);
const LONGEST_SILENCE: Duration = Duration::from_mins(1);

/// How long to try to move etcd's leadership. Without that, the other members elect a leader when
/// the node is gone.
const LEADERSHIP_TIMEOUT: Duration = Duration::from_secs(20);

/// Part of the error of nodes up to v1.12 for an image that is not an installer.
const INVALID_IMAGE: &str = "error validating installer image";

/// A version of Talos with its extensions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Installation {
    /// The version.
    pub version: TalosVersion,
    /// The ID of the Image Factory's schematic, which lists the extensions. `None` if the image is
    /// not from there.
    pub schematic: Option<String>,
}

/// How often installers ran. Talos keeps two boot entries, and each run replaces the one that is
/// not the default. So a second run before a reboot deletes the running version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstallerRuns {
    /// Exactly one.
    One,
    /// Possibly more: a response was lost, or another installer was running.
    Several,
}

impl fmt::Display for Installation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.schematic {
            Some(schematic) => write!(formatter, "{} with schematic `{schematic}`", self.version),
            None => self.version.fmt(formatter),
        }
    }
}

impl Operation<'_> {
    /// Returns what a node runs. Waits for a reboot or an upgrade that has already begun.
    pub async fn installation(&self, node: &str) -> Result<Installation, Error> {
        const STEP: &str = "Reading the version of Talos";
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let started = Instant::now();
        self.poll_node(STEP, || async move {
            let stage = client.machine_status().await?.stage;
            let is_settled = match stage {
                Stage::Rebooting | Stage::ShuttingDown | Stage::Upgrading | Stage::Installing => {
                    false
                }
                Stage::Booting => started.elapsed() >= BOOT_TIMEOUT,
                _ => true,
            };
            if !is_settled {
                return Ok(Check::Pending(describe_stage(node, stage)));
            }
            read_installation(client).await.map(Check::Ready)
        })
        .await
    }

    /// Installs the version of an installer image for the next boot of a node. If an installer
    /// already runs, for example that of an interrupted upgrade, waits for it first.
    ///
    /// Only for nodes that [install without a reboot](TalosVersion::installs_for_next_boot).
    pub async fn install_talos(&self, node: &str, image: &str) -> Result<InstallerRuns, Error> {
        let operation = &self.with_deadline(self.deadline.min(Instant::now() + INSTALL_TIMEOUT));
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let boot_id = &operation
            .poll_node(INSTALL_STEP, || async move {
                client.boot_id().await.map(Check::Ready)
            })
            .await?;
        let retry = &Mutex::new(RetryPolicy::default());
        (self.progress)(&format!("{INSTALL_STEP}: `{node}` pulls `{image}`"));
        operation
            .wait_until(INSTALL_STEP, || async move {
                let silent = client.for_silent_calls(INSTALL_TIMEOUT);
                match unless_node_goes_down(
                    client,
                    boot_id,
                    "ImageService/Pull",
                    Box::pin(silent.pull_installer(image)),
                )
                .await
                {
                    Ok(()) => Ok(Check::Ready(())),
                    Err(error) if matches!(error.kind, ErrorKind::NotFound(_)) => {
                        Err(installer_error(node, image, &error))
                    }
                    Err(error) => retry_or_fail(INSTALL_STEP, error, &mut *retry.lock().await),
                }
            })
            .await?;
        let mut next_attempt = InstallerRuns::One;
        operation
            .wait_until(INSTALL_STEP, || {
                let runs = std::mem::replace(&mut next_attempt, InstallerRuns::Several);
                async move {
                    let silent = client.for_silent_calls(INSTALL_TIMEOUT);
                    match unless_node_goes_down(
                        client,
                        boot_id,
                        "LifecycleService/Upgrade",
                        Box::pin(silent.run_installer(image)),
                    )
                    .await
                    {
                        Ok(result) if result.exit_code == 0 => Ok(Check::Ready(runs)),
                        Ok(result) => Err(Error::Installer {
                            node: node.to_owned(),
                            image: image.to_owned(),
                            reason: format!("exit code {}\n{}", result.exit_code, result.output),
                        }),
                        Err(error) => match &error.kind {
                            ErrorKind::FailedPrecondition(reason)
                                if reason.contains("already in progress") =>
                            {
                                Ok(Check::Pending(format!(
                                    "`{node}` still runs another installer"
                                )))
                            }
                            ErrorKind::FailedPrecondition(_) => {
                                Err(installer_error(node, image, &error))
                            }
                            _ => retry_or_fail(INSTALL_STEP, error, &mut *retry.lock().await),
                        },
                    }
                }
            })
            .await
    }

    /// Reboots a node into `wanted` and waits until it runs. A node before v1.13 also installs it
    /// now, from `image`; a later one ignores `image`. The node must be drained, and etcd must keep
    /// its quorum without it.
    ///
    /// Does nothing if the node already runs `wanted`. Does not wait until the node is ready: see
    /// [`Operation::wait_for_machines`].
    pub async fn boot_talos(
        &self,
        node: &str,
        wanted: &Installation,
        image: &str,
    ) -> Result<(), Error> {
        let operation = &self.with_deadline(self.deadline.min(Instant::now() + REBOOT_TIMEOUT));
        let current = operation.installation(node).await?;
        if current == *wanted {
            return Ok(());
        }
        let running = operation.boot_image(node, &current, wanted, image).await?;
        if running == *wanted {
            return Ok(());
        }
        let (running, wanted) = if running.schematic == wanted.schematic {
            (running.version.to_string(), wanted.version.to_string())
        } else {
            (running.to_string(), wanted.to_string())
        };
        Err(Error::NotUpgraded {
            node: node.to_owned(),
            running,
            wanted,
        })
    }

    /// Like [`Operation::boot_talos`], for an installer that no Image Factory has built. No API
    /// tells it from other images of its version, so the node always reboots.
    pub async fn boot_custom_talos(
        &self,
        node: &str,
        version: &TalosVersion,
        image: &str,
    ) -> Result<Installation, Error> {
        let operation = &self.with_deadline(self.deadline.min(Instant::now() + REBOOT_TIMEOUT));
        let current = operation.installation(node).await?;
        let wanted = Installation {
            version: version.clone(),
            schematic: None,
        };
        let running = operation.boot_image(node, &current, &wanted, image).await?;
        if running.version == *version {
            return Ok(running);
        }
        Err(Error::NotUpgraded {
            node: node.to_owned(),
            running: running.version.to_string(),
            wanted: version.to_string(),
        })
    }

    /// Reboots a node, and returns what it then runs.
    async fn boot_image(
        &self,
        node: &str,
        current: &Installation,
        wanted: &Installation,
        image: &str,
    ) -> Result<Installation, Error> {
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let boot_id = &self
            .poll_node(REBOOT_STEP, || async move {
                client.boot_id().await.map(Check::Ready)
            })
            .await?;
        let change = if current.version == wanted.version {
            format!("gets {wanted}")
        } else {
            format!("goes from {} to {}", current.version, wanted.version)
        };
        (self.progress)(&format!("{REBOOT_STEP}: `{node}` {change}"));
        if current.version.installs_for_next_boot() {
            // After kexec, a version that cannot boot would look healthy until a cold boot.
            self.reboot(REBOOT_STEP, client, boot_id, RebootMode::PowerCycle)
                .await?;
        } else {
            self.upgrade_and_reboot(client, boot_id, image).await?;
        }
        self.poll_node(REBOOT_STEP, || async move {
            read_installation(client).await.map(Check::Ready)
        })
        .await
    }

    /// Uses the API of nodes up to v1.12, and waits until the boot ID is no longer `boot_id`.
    async fn upgrade_and_reboot(
        &self,
        client: &Client,
        boot_id: &str,
        image: &str,
    ) -> Result<(), Error> {
        let node = client.address();
        let client = &client.with_timeout(REBOOT_POLL_TIMEOUT);
        let requested = &Mutex::new(None::<Instant>);
        let retry = &Mutex::new(RetryPolicy::default());
        self.wait_until(REBOOT_STEP, || async move {
            let check = async {
                if client.boot_id().await? != boot_id {
                    return Ok(None);
                }
                Ok(Some(client.machine_status().await?.stage))
            };
            let stage = match check.await {
                Ok(None) => return Ok(Check::Ready(())),
                Ok(Some(stage)) => stage,
                Err(error) => return retry_or_fail(REBOOT_STEP, error, &mut *retry.lock().await),
            };
            let mut requested = requested.lock().await;
            // A node can still be booting here if something keeps it from finishing: see
            // `BOOT_TIMEOUT`.
            if !matches!(stage, Stage::Running | Stage::Booting)
                || requested.is_some_and(|at| at.elapsed() < START_TIMEOUT)
            {
                return Ok(Check::Pending(describe_stage(node, stage)));
            }
            let silent = client.for_silent_calls(INSTALL_TIMEOUT);
            match unless_node_goes_down(client, boot_id, "Upgrade", Box::pin(silent.upgrade(image)))
                .await
            {
                Ok(()) => {
                    *requested = Some(Instant::now());
                    Ok(Check::Pending(format!("`{node}` runs the installer")))
                }
                Err(error) if error.to_string().contains(INVALID_IMAGE) => {
                    Err(installer_error(node, image, &error))
                }
                // Talos also refuses while a member of etcd is not healthy.
                Err(error) => retry_or_fail(REBOOT_STEP, error, &mut *retry.lock().await),
            }
        })
        .await
    }

    /// Moves etcd's leadership away from a control-plane node before it goes down, so that the
    /// Kubernetes API does not wait for an election. Gives up after 20 s, because the election also
    /// works.
    pub async fn move_etcd_leadership(&self, control_plane: &[String], node: &str) {
        if control_plane.len() < 2 {
            return;
        }
        let client = &self.talos.node(node).with_timeout(CALL_TIMEOUT);
        let operation = self.with_deadline(self.deadline.min(Instant::now() + LEADERSHIP_TIMEOUT));
        let moved = operation.poll_node("Moving etcd's leadership", || async move {
            let mut status = client.etcd_status().await?;
            if status.leader == status.member {
                // The call returns when the leadership has moved, so no pause is needed.
                client.etcd_forfeit_leadership().await?;
                status = client.etcd_status().await?;
            }
            if status.leader != status.member && status.leader != 0 {
                return Ok(Check::Ready(()));
            }
            Ok(Check::Pending(if status.leader == 0 {
                "etcd has no leader".to_owned()
            } else {
                format!("`{node}` is still the leader")
            }))
        });
        if let Err(error) = moved.await {
            tracing::warn!(node, %error, "cannot move etcd's leadership before the node reboots: etcd elects another \
                 leader during the reboot");
        }
    }
}

async fn read_installation(client: &Client) -> Result<Installation, client::Error> {
    let (version, schematic) = tokio::try_join!(client.version(), client.schematic())?;
    let malformed = |error: crate::version::VersionError| client::Error {
        node: client.address().to_owned(),
        call: "Version",
        kind: ErrorKind::Malformed(error.to_string()),
    };
    Ok(Installation {
        version: TalosVersion::parse(&version).map_err(malformed)?,
        schematic,
    })
}

/// Waits for a call during which the node may be silent for minutes. Fails if the node reboots or
/// does not respond to other calls. `name` is the call in that error.
async fn unless_node_goes_down<T>(
    client: &Client,
    boot_id: &str,
    name: &'static str,
    call: impl Future<Output = Result<T, client::Error>>,
) -> Result<T, client::Error> {
    let lost = async {
        let mut responded = Instant::now();
        loop {
            sleep(SILENCE_CHECK_INTERVAL).await;
            match Box::pin(client.boot_id()).await {
                Ok(current) if current == boot_id => responded = Instant::now(),
                Ok(_) => break ErrorKind::Unreachable("the node has rebooted".to_owned()),
                Err(error) if responded.elapsed() >= LONGEST_SILENCE => break error.kind,
                Err(_) => {}
            }
        }
    };
    tokio::select! {
        result = call => result,
        kind = lost => Err(client::Error { node: client.address().to_owned(), call: name, kind }),
    }
}

/// Says what a node does, like `` `10.0.0.1` is rebooting``.
fn describe_stage(node: &str, stage: Stage) -> String {
    format!("`{node}` is {}", stage.text())
}

fn retry_or_fail<T>(
    step: &'static str,
    error: client::Error,
    retry: &mut RetryPolicy,
) -> Result<Check<T>, Error> {
    if retry.should_retry(&error) {
        Ok(Check::Pending(error.to_string()))
    } else {
        Err(Error::Node {
            step,
            source: error,
        })
    }
}

fn installer_error(node: &str, image: &str, error: &client::Error) -> Error {
    Error::Installer {
        node: node.to_owned(),
        image: image.to_owned(),
        reason: error.kind.to_string(),
    }
}
