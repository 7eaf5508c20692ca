//! What a command still has to do.

use crate::database::Operation;
use crate::loss::Loss;
use crate::stamp::{Name, NextCounter, Stamp};

/// The remaining steps, if nothing else changes. Only the first one may be taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Plan {
    /// There are none when the command has reached its goal.
    pub steps: Vec<Step>,
    /// What a person must approve.
    pub stakes: Vec<Stake>,
    /// What a promotion can lose.
    pub loss: Loss,
}

/// A consequence that a person must approve. It names the affected data, so that an approval does
/// not carry over to other data in the same region.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Stake {
    /// The region serves this data, and the replication is reversed.
    Switches(Name, Stamp),
    /// The region serves this data, and the replication ends.
    Promotes(Name, Stamp),
    /// The region stops serving this data.
    Stops(Name, Stamp),
    /// The region may accept writes after the promotion.
    StaysUnlocked(Name),
    /// This data of the region is saved, and deleted.
    Deletes(Name, Option<Stamp>),
    /// The command replaces the result of this `replicate` or `restore`. So a late approval cannot
    /// undo one that has run since. Stamps cannot always show that, because a rebuilt region can
    /// repeat an epoch that no other region knew.
    Replaces(Name, Option<i64>),
    /// The region becomes a standby for this data.
    Follows(Name, Stamp),
    /// The region serves the data of a backup.
    ServesBackup(Name),
    /// The region keeps part of a backup.
    StaysIncomplete(Name),
    /// The region is deleted with data that nobody could read.
    GivesUp(Name),
    /// The replication to the region ends too, and it needs a new copy.
    CutsOff(Name),
    /// The region does not answer, and may keep mutations for a standby that no longer exists.
    MayKeepMutations(Name),
}

/// An action in a region.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Step {
    /// Where it happens.
    pub region: Name,
    /// What happens.
    pub action: Action,
}

/// A change or a wait. A change of a database is *guarded*: it fails unless stamp, lease, lock,
/// fence, source and operation are still as observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Takes the lease. The guarded steps of all other runs then fail.
    Lease,
    /// Locks the database.
    Lock,
    /// Locks the database for good, because the data with this stamp has replaced its own.
    Fence(Stamp),
    /// Stores the next epoch in the source. That starts the reverse agents in the epoch's region.
    Announce(Stamp),
    /// Stores the next epoch in the source, and locks the source.
    HandOver(Stamp),
    /// Undoes `Announce` and `HandOver`.
    TakeBack,
    /// Writes a last heartbeat into the locked database.
    Seal,
    /// Waits a short time for the seal of this region. The command continues without it.
    AwaitSeal(Name),
    /// Waits until the copy has all commits that this region has now.
    AwaitCopy(Name),
    /// Waits until the DR agents reach this region.
    AwaitLink(Name),
    /// Waits a short time for the reverse replication. The command continues without it.
    AwaitReverse,
    /// Stores the decision for a failover, and locks the database. It fails if the observation is
    /// older than [`crate::COMMIT_WINDOW`], because the loss could have grown beyond its bound.
    Commit(Operation),
    /// Runs `fdbdr switch` with this region.
    Switch(Name),
    /// Runs `fdbdr abort`, which also unlocks. The stored operation keeps the gate closed.
    EndReplication,
    /// Runs `fdbdr abort` too, and makes this source stop keeping mutations for the region. The
    /// source's other standbys stay.
    Detach(Name),
    /// Begins the epoch with this counter, unlocks the database, and stores the outcome.
    Activate(u32),
    /// Gives the data of the active region its first counter.
    Establish(Stamp),
    /// Stores an operation and the highest known counter, and locks the database.
    Begin(Operation, u32),
    /// Brings all data into a backup, and verifies that in the bucket.
    Save,
    /// Deletes all data, and starts to copy. It fails unless the link leads to this original.
    Copy(Stamp),
    /// Deletes all data, stores the operation, and starts the restore.
    Restore(Operation),
    /// Lets the pods activate the restored data.
    Delegate(NextCounter),
    /// Undoes `Delegate`.
    Withdraw,
    /// Waits until the restore has ended.
    AwaitRestore,
    /// Runs `fdbrestore abort`, which also unlocks.
    AbortRestore,
    /// Gives the restored data this counter, and locks it until its promotion.
    Park(u32),
    /// Removes the operation, and leaves the database locked.
    Finish,
    /// Removes the operation, and unlocks the database.
    Resume,
    /// Stops keeping mutations for standbys.
    RemoveStandbys,
    /// Keeps engine and control from the database.
    Disconnect,
    /// Restarts engine and control, whose caches have the replaced data, and connects them.
    Reconnect,
    /// Sets the role, with this region as the active one. It fails if another command has set the
    /// region's role since this run first read it.
    Pin(Name),
    /// Lets the command delete the region. It also fails if the region that keeps the data has
    /// changed.
    Delete(Option<Name>),
}

impl Action {
    /// Returns the name of the variant, for logs.
    pub fn name(self) -> String {
        let text = format!("{self:?}");
        text.chars().take_while(char::is_ascii_alphabetic).collect()
    }
}

impl Plan {
    pub(crate) fn add(&mut self, region: Name, action: Action) {
        self.steps.push(Step { region, action });
    }
}
