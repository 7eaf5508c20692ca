//! Why a command does not continue, and what to do instead.

use crate::loss::Loss;
use crate::request::Request;
use crate::stamp::Name;

/// The end of a command before its goal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The cause.
    pub reason: Reason,
    /// The next step. The model checker follows it.
    pub advice: Advice,
}

/// The cause of a refusal, with the region that it is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The region's database or role cannot be read.
    Unreadable(Name),
    /// Another person holds its lease.
    Leased(Name),
    /// Another run has taken the lease of this one.
    LeaseLost(Name),
    /// Somebody works on it by hand.
    Manual(Name),
    /// It has data without a stamp.
    Unstamped(Name),
    /// Another command has not finished there.
    Unfinished(Name),
    /// It has no complete copy.
    NoCopy(Name),
    /// Its source has removed it.
    Gap(Name),
    /// Another region has a higher epoch.
    Outdated(Name),
    /// Its data has another identity.
    Unrelated(Name),
    /// It has the newest data, but does not serve it.
    NotServing(Name),
    /// It has the newest data, and so can neither become a standby nor be deleted.
    HasNewestData(Name),
    /// It does not answer, so nothing shows that its data may be deleted.
    MayHaveNewestData(Name),
    /// It would serve an empty database, although another region has data.
    WouldServeNothing(Name),
    /// A database names this region, which the observer does not know.
    UnknownRegion(Name),
    /// It is the standby of a region that the observer does not know.
    FollowsUnknownRegion(Name),
    /// The command does not say which region it means.
    NoStandbyChosen,
    /// The command there is past its irreversible step, or may be.
    TooLate(Name),
    /// Somebody has aborted its restore with `fdbrestore`.
    RestoreAborted(Name),
    /// The loss exceeds the limit.
    TooMuchLoss(Loss),
    /// The plan has a stake that was not shown.
    PlanChanged,
}

/// What to do after a refusal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Advice {
    /// Run this command. For a restore, choose a backup.
    Run(Request),
    /// Run the unfinished restore of this region again.
    ResumeRestore(Name),
    /// Make this region answer, and run the command again.
    Repair(Name),
    /// Update the checkout, and run the command again.
    Pull,
    /// Make another region the active one first.
    FailOverFirst,
    /// Run the command again, and read its new plan.
    Review,
    /// Wait for the other person, or take the lease over.
    TakeOver,
    /// Accept a higher loss, or abort.
    AcceptLoss,
    /// Name one of these regions.
    Choose(Vec<Name>),
    /// Finish the manual work.
    ByHand,
}

impl Reason {
    pub(crate) fn advise(self, advice: Advice) -> Refusal {
        Refusal {
            reason: self,
            advice,
        }
    }

    pub(crate) fn run(self, request: Request) -> Refusal {
        self.advise(Advice::Run(request))
    }
}
