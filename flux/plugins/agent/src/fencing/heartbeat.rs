//! Reads the database every second, and does what [`Beat::decide`] says.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use inferadb_agent_protocol::{Change, Delegation, Key, RestoreStatus, Values, Withheld};
use inferadb_recovery::pods::{Availability, Beat, Keys, Pulse, restored_stamp};
use inferadb_recovery::{Name, Version};
use zeroize::Zeroizing;

use super::epochs::Epochs;
use super::lock::fence;
use crate::backup::withheld;
use crate::context::client::{Access, Hangs, MAX_HANG};
use crate::database::{Database, SECRET, apply, new_stamp, read_values, read_version};

/// A commit fails if one of these has changed since the round has read it.
const DECISIVE_KEYS: [Key; 3] = [Key::Stamp, Key::Lock, Key::Operation];

/// What the heartbeat has last found. The answers depend on the time of the question, so they
/// change even if it never returns from a call. All times are the host's uptime.
#[derive(Clone, Default)]
pub(crate) struct Health(Arc<Mutex<Findings>>);

#[derive(Default)]
struct Findings {
    availability: Option<Availability>,
    withheld: Option<Withheld>,
    /// When the database last answered.
    read: Duration,
    /// When the client library last answered, even with an error.
    returned: Duration,
}

impl Health {
    fn findings(&self) -> MutexGuard<'_, Findings> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn availability(&self, now: Duration) -> Option<Availability> {
        let findings = self.findings();
        Availability::after(findings.availability, now.saturating_sub(findings.read))
    }

    pub(crate) fn withheld(&self) -> Option<Withheld> {
        self.findings().withheld
    }

    /// Whether only a restart can help.
    pub(crate) fn hangs(&self, now: Duration) -> bool {
        now.saturating_sub(self.findings().returned) > MAX_HANG
    }

    fn record(
        &self,
        availability: Option<Availability>,
        withheld: Option<Withheld>,
        now: Duration,
    ) {
        let availability = availability.or(self.availability(now));
        *self.findings() = Findings {
            availability,
            withheld,
            read: now,
            returned: now,
        };
    }
}

pub(crate) struct Heartbeat<'a> {
    pub(crate) database: Database<'a>,
    pub(crate) region: Name,
    pub(crate) epochs: Epochs,
    pub(crate) health: Health,
}

struct Reading {
    values: Values,
    version: Version,
    secret: Option<Zeroizing<String>>,
    withheld: Option<Withheld>,
}

impl Heartbeat<'_> {
    pub(crate) async fn round(&self) -> Result<()> {
        let host = &self.database.context.host;
        let started = host.now();
        let reading = self.read().await;
        if !reading.as_ref().is_err_and(anyhow::Error::is::<Hangs>) {
            self.health.findings().returned = host.uptime();
        }
        let reading = reading?;
        let decision = self.decide(&reading, started).await;
        // Before any commit, because a database that cannot commit its lock may still answer reads.
        let availability = match &decision {
            Ok((_, beat)) => beat.availability(),
            Err(_) => Some(Availability::Locked),
        };
        let is_withheld = matches!(
            decision,
            Ok((
                _,
                Beat::Serve {
                    is_withheld: true,
                    ..
                }
            ))
        );
        let withheld = reading.withheld.filter(|_| is_withheld);
        self.health.record(availability, withheld, host.uptime());
        let (keys, beat) = decision?;
        match (keys.stamp, &reading.secret) {
            (Some(stamp), Some(secret)) if beat.offers_epoch() => {
                self.epochs.offer(stamp, secret).await?;
            }
            _ => self.epochs.withdraw().await?,
        }
        self.act(beat, &keys, &reading, started).await
    }

    async fn read(&self) -> Result<Reading> {
        self.database
            .transact(Access::Admin, async |transaction| {
                let secret = transaction.get(SECRET).await?.map(Zeroizing::new);
                let secret = secret.filter(|secret| !secret.is_empty());
                Ok(Reading {
                    values: read_values(&*transaction).await?,
                    version: read_version(&*transaction).await?,
                    withheld: withheld::read(&*transaction).await?,
                    secret: secret.map(|it| String::from_utf8_lossy(&it).into_owned().into()),
                })
            })
            .await
    }

    async fn decide(&self, reading: &Reading, now: Duration) -> Result<(Keys, Beat)> {
        // A typo in a key that says nothing about this data must not stop the region.
        let keys = reading.values.without(Key::Source).for_pods()?;
        let confirmed = reading.values.parse(Key::Standby).unwrap_or(Some(0));
        let pulse = Pulse {
            region: self.region,
            has_secret: reading.secret.is_some(),
            heard: &self.epochs.heard().await?,
            standby_silence: confirmed.map(|time| now.saturating_sub(Duration::from_millis(time))),
            may_hide_backup: reading.withheld.is_some(),
        };
        Ok((keys, Beat::decide(&keys, &pulse)))
    }

    async fn act(&self, beat: Beat, keys: &Keys, reading: &Reading, now: Duration) -> Result<()> {
        let values = &reading.values;
        match beat {
            Beat::Initialize {
                creates_identity,
                creates_secret,
            } => {
                self.initialize(values, creates_identity, creates_secret)
                    .await
            }
            Beat::Withdraw => self.finish_restore(keys, reading).await,
            Beat::Fence(newer) => fence(self.database, values, newer).await,
            Beat::StandBy if values.has(Key::Standby)? => {
                let changes = [Change::clear(Key::Standby)];
                self.commit(Access::Admin, values, &changes).await
            }
            // As a client, so that it fails if the database has just been locked.
            Beat::Serve { commits: true, .. } => {
                let changes = [
                    Change::set(Key::Heartbeat, now.as_millis()),
                    Change::set(Key::Version, reading.version.0),
                ];
                self.commit(Access::Client, values, &changes).await
            }
            Beat::Serve { .. } | Beat::StandBy | Beat::StayFenced => Ok(()),
        }
    }

    async fn commit(&self, access: Access, values: &Values, changes: &[Change]) -> Result<()> {
        let expected = values.entries(&DECISIVE_KEYS)?;
        self.database
            .commit_if(access, &expected, |it| apply(it, changes))
            .await
    }

    async fn initialize(&self, values: &Values, identity: bool, secret: bool) -> Result<()> {
        let expected = values.entries(&DECISIVE_KEYS)?;
        let mut changes = vec![Change::set(Key::Region, self.region)];
        changes.extend(identity.then(|| Change::set(Key::Stamp, new_stamp(self.region))));
        let secret = secret.then(|| Zeroizing::new(hex::encode(rand::random::<[u8; 32]>())));
        let has_backups = self.database.context.host.variable("HAS_BACKUPS").is_some();
        self.database
            .commit_if(Access::Admin, &expected, |transaction| {
                apply(transaction, &changes);
                if identity && has_backups {
                    withheld::begin(transaction);
                }
                if let Some(secret) = &secret {
                    transaction.set(SECRET, secret.as_bytes());
                }
            })
            .await
    }

    /// Activates restored data, so that a restore ends without the terminal that has started it.
    async fn finish_restore(&self, keys: &Keys, reading: &Reading) -> Result<()> {
        let values = &reading.values;
        // A running restore has the lock, so this does not ask for its status every second.
        let delegation = values.parse(Key::Finish)?.filter(|_| !keys.is_locked);
        let Some(Delegation { tag, next }) = delegation else {
            return Ok(());
        };
        let status = RestoreStatus::parse(&self.database.restore_status().await?, &tag)
            .context("cannot read the output of `fdbrestore status`")?;
        let region = self.region;
        let identity = new_stamp(region).identity;
        let Some(stamp) = restored_stamp(keys, status.state, (next, region), identity) else {
            return Ok(());
        };
        let expected = values.entries(&[
            Key::Stamp,
            Key::Lock,
            Key::Fence,
            Key::Operation,
            Key::Lease,
            Key::Finish,
        ])?;
        let changes = [
            Change::set(Key::Stamp, stamp),
            Change::set(Key::Version, reading.version.0),
            Change::set(Key::Unreported, 1),
            Change::clear(Key::Operation),
            Change::clear(Key::Finish),
            Change::clear(Key::Standby),
        ];
        self.database
            .commit_if(Access::Admin, &expected, |it| apply(it, &changes))
            .await?;
        let message = format!("Activated the restored data in the epoch {}.", stamp.epoch);
        self.database.context.host.print(&message);
        Ok(())
    }
}
