//! Refusals and their advice, in words.

use inferadb_recovery::{Advice, Loss, Name, Operation, Reason, Refusal, Replication, Request};
use inferadb_terminal::PAGES;
use inferadb_terminal::error::Error;

use super::regions::Regions;
use super::snapshot::{Snapshot, no_cluster};

pub(super) struct Wording<'a> {
    pub(super) regions: &'a Regions,
    pub(super) snapshot: &'a Snapshot,
    /// The command that is refused.
    pub(super) request: &'a Request,
}

impl Wording<'_> {
    pub(super) fn error(&self, refusal: &Refusal) -> Error {
        let error = self.problem(refusal.reason);
        let advice = self.advice(&refusal.advice);
        match error.next_step().map(str::to_owned) {
            Some(first) => error.next(format!("{first} {advice}")),
            None => error.next(advice),
        }
    }

    fn problem(&self, reason: Reason) -> Error {
        let title = |name| self.regions.title(name);
        Error::new(match reason {
            Reason::Unreadable(name) => {
                return self
                    .snapshot
                    .problem(name)
                    .cloned()
                    .unwrap_or_else(|| no_cluster(name));
            }
            Reason::Leased(name) => {
                format!("{} holds the lease of {}", self.holder(name), title(name))
            }
            Reason::LeaseLost(name) => format!(
                "{} has taken the lease of {}",
                self.holder(name),
                title(name)
            ),
            Reason::Manual(name) => {
                format!("somebody works on the database of {} by hand", title(name))
            }
            Reason::Unstamped(name) => format!("the data of {} has no identity", title(name)),
            Reason::Unfinished(name) => format!(
                "the {} {} is not finished",
                self.operation(name),
                title(name)
            ),
            Reason::NoCopy(name) => format!(
                "{} cannot take over: {}",
                title(name),
                self.missing_copy(name)
            ),
            Reason::Gap(name) => format!(
                "the active region has removed the standby {}, whose copy can have a gap of any size",
                title(name)
            ),
            Reason::Outdated(name) => format!(
                "{} has old data: another region has been promoted ({})",
                title(name),
                self.stamps()
            ),
            Reason::Unrelated(name) => format!(
                "the data of {} is unrelated to that of another region ({})",
                title(name),
                self.stamps()
            ),
            Reason::NotServing(name) => format!(
                "{} has the newest data, but does not serve it ({})",
                title(name),
                self.stamps()
            ),
            Reason::HasNewestData(name) => {
                format!("{} has the newest data ({})", title(name), self.stamps())
            }
            Reason::MayHaveNewestData(name) => {
                let cause = self.snapshot.problem(name).map(Error::problem);
                return Error::new(format!(
                    "{} may have the newest data: {}",
                    title(name),
                    cause.unwrap_or("it does not answer")
                ))
                .next(match self.request {
                    Request::EndDrill(_) => format!(
                        "To delete it without reading it, run `flux inferadb destroy {} {name} --lost`.",
                        self.regions.environment
                    ),
                    _ => "To delete it without reading it, pass `--lost`.".to_owned(),
                });
            }
            Reason::WouldServeNothing(name) => format!(
                "{} would be the active region with an empty database, but another one has data ({})",
                title(name),
                self.stamps()
            ),
            Reason::UnknownRegion(name) => format!(
                "the databases name the region {name}, which {} does not have. It may have the \
                 newest data",
                self.regions.origin()
            ),
            Reason::FollowsUnknownRegion(name) => format!(
                "{} is the standby of a region that {} does not have",
                title(name),
                self.regions.origin()
            ),
            Reason::NoStandbyChosen if self.snapshot.readings.len() > 2 => {
                "several regions could become the standby".to_owned()
            }
            Reason::NoStandbyChosen => "the environment has no second region".to_owned(),
            Reason::TooLate(name) => format!(
                "cannot abort: {} is past the step that cannot be undone",
                title(name)
            ),
            Reason::RestoreAborted(name) => {
                format!("somebody has aborted the restore of {}", title(name))
            }
            Reason::TooMuchLoss(Loss::AtMost(bound)) => {
                let problem = format!(
                    "the promotion can lose {} seconds of data",
                    bound.as_secs() + 1
                );
                return Error::new(problem)
                    .next("To accept that, pass `--max-loss` with a longer duration.");
            }
            Reason::TooMuchLoss(_) => {
                return Error::new("the loss of this failover has no bound")
                    .next("To accept that, pass `--accept-any-loss` instead of `--max-loss`.");
            }
            Reason::PlanChanged => format!("the approved plan is out of date ({})", self.stamps()),
        })
    }

    fn advice(&self, advice: &Advice) -> String {
        match advice {
            Advice::Run(request @ Request::Failover { to, discard, .. }) if !discard.is_empty() => {
                format!(
                    "Find out which data is right. If it is that of {to}, run `{}`.",
                    self.command(request)
                )
            }
            Advice::Run(request) => format!("Run `{}`.", self.command(request)),
            Advice::ResumeRestore(name) => {
                let details = self
                    .snapshot
                    .state(*name)
                    .ok()
                    .and_then(|it| it.details.as_ref());
                let point = details.and_then(|it| it.restore.as_ref());
                let options = point.map_or("--abort", |it| &it.options);
                format!(
                    "Run `flux inferadb restore {} {name} {options}`.",
                    self.regions.environment
                )
            }
            Advice::Repair(name) => format!(
                "The command needs {}. If that is lost, follow \
                 {PAGES}/docs/runbooks/region-failover.md.",
                self.regions.title(*name)
            ),
            Advice::Pull if !self.regions.is_in_git => {
                "Add that region to `regions` of the module `platform`, and apply. If it runs, it \
                 is enough to run `flux inferadb kubeconfig CLUSTER_ID` for it."
                    .to_owned()
            }
            Advice::Pull => "Run `git pull`. If that region was removed, restore its folder in \
                             `flux/clusters` from Git's history."
                .to_owned(),
            Advice::FailOverFirst => {
                "Fail over to another region first, or delete the whole environment.".to_owned()
            }
            Advice::Review => "Run the command again, and read its new plan.".to_owned(),
            Advice::TakeOver => {
                "Ask them. If their command no longer runs, pass `--take-over`.".to_owned()
            }
            Advice::AcceptLoss => match self.request {
                Request::Failover { to, .. } => format!(
                    "To cancel, run `{}`.",
                    self.command(&Request::AbortFailover(*to))
                ),
                _ => String::new(),
            },
            Advice::Choose(names) if names.is_empty() => {
                format!("Add one as {PAGES}/docs/operate/adding-regions.md describes.")
            }
            Advice::Choose(names) => {
                let names: Vec<String> = names.iter().map(Name::to_string).collect();
                format!(
                    "Name the region after the environment: {}.",
                    names.join(" or ")
                )
            }
            Advice::ByHand => {
                format!(
                    "Finish the steps of {PAGES}/docs/runbooks/region-failover.md#work-by-hand."
                )
            }
        }
    }

    fn command(&self, request: &Request) -> String {
        let environment = &self.regions.environment;
        let region = |name: &Option<Name>| name.map_or_default(|it| format!(" {it}"));
        let arguments = match request {
            Request::Failover { to, discard, .. } => {
                let discard: String = discard
                    .iter()
                    .map(|it| format!(" --discard {it}"))
                    .collect();
                format!("failover {environment} --to {to}{discard}")
            }
            Request::Replicate { standby, .. } => {
                format!("replicate {environment}{}", region(standby))
            }
            Request::Restore(name) => {
                format!("restore {environment} {name} --from REGION --to latest")
            }
            Request::AbortFailover(to) => format!("failover {environment} --to {to} --abort"),
            Request::AbortReplicate(standby) => {
                format!("replicate {environment}{} --abort", region(standby))
            }
            Request::AbortRestore(name) => format!("restore {environment} {name} --abort"),
            Request::EndDrill(_) => format!("drill {environment} --clean-up"),
            Request::Retire { region, .. } => format!("destroy {environment} {region}"),
            Request::Create { region, .. } => format!("bootstrap {environment} {region}"),
        };
        format!("flux inferadb {arguments}")
    }

    fn holder(&self, name: Name) -> &str {
        let holder = self
            .snapshot
            .state(name)
            .ok()
            .and_then(|it| it.holder.as_ref());
        holder.map_or("another command", |it| &it.person)
    }

    fn operation(&self, name: Name) -> &'static str {
        match self
            .snapshot
            .state(name)
            .map(|it| (it.operation, it.replication))
        {
            Ok((Some(Operation::Restore { .. }), _)) => "restore of",
            Ok((_, Replication::Submitted | Replication::Copying)) => "first copy to",
            _ => "failover to",
        }
    }

    fn missing_copy(&self, name: Name) -> &'static str {
        if self
            .snapshot
            .state(name)
            .is_ok_and(|it| it.replication.is_running())
        {
            "its first copy is not complete"
        } else {
            "nothing replicates into it"
        }
    }

    fn stamps(&self) -> String {
        let stamps = self.snapshot.states().filter_map(|(name, state)| {
            let stamp = state.stamp?;
            Some(format!(
                "{name} has identity {} and epoch {}",
                stamp.identity, stamp.epoch
            ))
        });
        stamps.collect::<Vec<_>>().join(", ")
    }
}
