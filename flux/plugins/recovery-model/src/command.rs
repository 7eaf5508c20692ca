//! The executor: it observes, decides, and takes the first step if its guard holds. Anything can
//! happen between those.

use std::time::Duration;

use inferadb_recovery::{
    Action, Limit, Loss, Method, Observation, Operation, Plan, Refusal, Request, Run, Stake, Stamp,
    Step,
};

use crate::bug::Bug;
use crate::properties::{Checked, Rule};
use crate::world::{Content, Person, World, index, name};

/// More steps than any command needs.
const MAX_STEPS: u8 = 50;

#[derive(Debug, PartialEq, Eq)]
pub enum End {
    Done,
    Refused(Refusal),
    /// A region, a link or a bucket did not answer.
    Failed,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Command {
    person: Person,
    pub(crate) run: Run,
    limit: Limit,
    shown: Vec<Option<Content>>,
    /// What the person has read in the plan.
    stakes: Vec<Stake>,
    /// For which history each site had its role at the start.
    pins: Vec<Option<usize>>,
    pending: Option<Box<Pending>>,
    steps: u8,
}

/// A step that is decided, but not taken yet.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Pending {
    step: Step,
    loss: Loss,
    has_warned: bool,
    abandons: bool,
    was_deleted: bool,
    guards: Vec<Guard>,
    time: u32,
    seen: u64,
    /// The history of the region that a `Pin` makes the active one.
    pinned_for: Option<usize>,
}

/// What `fdb-agent step` compares.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Guard {
    site: usize,
    owner: Option<u8>,
    stamps: [Option<Stamp>; 3],
    operation: Option<Operation>,
    is_locked: bool,
}

impl Guard {
    fn of(world: &World, site: usize) -> Self {
        let keys = &world.sites[site].keys;
        Self {
            site,
            owner: world.sites[site].owner,
            stamps: [keys.stamp, keys.fence, keys.source],
            operation: keys.operation,
            is_locked: keys.is_locked,
        }
    }
}

/// Returns the site that a step reaches through the link.
fn linked_site(action: Action) -> Option<usize> {
    match action {
        Action::Switch(source) | Action::Detach(source) => Some(index(source)),
        Action::Copy(stamp) => Some(index(stamp.epoch.region)),
        _ => None,
    }
}

pub(crate) fn is_guarded(action: Action) -> bool {
    !matches!(
        action,
        Action::AwaitSeal(_)
            | Action::AwaitCopy(_)
            | Action::AwaitLink(_)
            | Action::AwaitReverse
            | Action::AwaitRestore
            | Action::Disconnect
            | Action::Reconnect
            | Action::Pin(_)
    )
}

/// Returns the sites that must answer for a step.
fn needed_sites(world: &World, step: Step) -> Vec<usize> {
    let site = index(step.region);
    match step.action {
        Action::Delete(source) => {
            let own = world.sites[site].is_up.then_some(site);
            own.into_iter().chain(source.map(index)).collect()
        }
        action => [site].into_iter().chain(linked_site(action)).collect(),
    }
}

fn observe(world: &World, person: Person, request: &Request, bug: Bug) -> Observation {
    let mut observation = world.observe(person, request);
    if let Bug::Observation(change) = bug {
        change(world, &mut observation);
    }
    observation
}

fn with_bug(mut decision: Result<Plan, Refusal>, bug: Bug) -> Result<Plan, Refusal> {
    if let Bug::Decision(change) = bug {
        change(&mut decision);
    }
    decision
}

impl Command {
    /// Shows the plan. The person accepts its loss, and one more minute if it has any.
    pub(crate) fn start(
        world: &World,
        request: &Request,
        person: Person,
        bug: Bug,
    ) -> Result<Self, Refusal> {
        let mut run = Run::new(request.clone());
        let plan = with_bug(run.propose(&observe(world, person, request, bug)), bug)?;
        let limit = match plan.loss {
            Loss::None => Limit::ZERO,
            Loss::AtMost(bound) => Limit::AtMost(bound + Duration::from_mins(1)),
            Loss::Unbounded(_) => Limit::Any,
        };
        run.approve(&plan, limit);
        Ok(Self {
            person,
            run,
            limit,
            shown: world.sites.iter().map(|site| site.content).collect(),
            stakes: plan.stakes,
            pins: world.sites.iter().map(|site| site.pinned_for).collect(),
            pending: None,
            steps: 0,
        })
    }

    pub(crate) fn pending(&self) -> Option<Step> {
        self.pending.as_ref().map(|pending| pending.step)
    }

    /// Decides the next step, or takes it.
    pub(crate) fn advance(&mut self, world: &mut World, bug: Bug) -> Checked<Option<End>> {
        let end = if self.pending.is_some() {
            self.take(world, u8::MAX, bug)?
        } else {
            self.decide(world, bug)?
        };
        if end == Some(End::Done) {
            self.create(world, bug)?;
            self.report(world);
        }
        if end.is_some() {
            self.exit(world);
        }
        Ok(end)
    }

    /// Its leases stay after a kill, but they then match no guard of a running command.
    pub(crate) fn exit(&self, world: &mut World) {
        for site in &mut world.sites {
            site.owner.take_if(|owner| *owner == self.person.id);
        }
    }

    fn create(&self, world: &mut World, bug: Bug) -> Checked {
        if let Request::Create { region, is_active } = *self.run.request()
            && world.sites[index(region)].is_deleted
        {
            world.check_creation(self.person, is_active)?;
            world.create(index(region), bug);
        }
        Ok(())
    }

    fn report(&self, world: &mut World) {
        if let Request::Failover { to: own, .. } | Request::Restore(own) = self.run.request() {
            world.sites[index(*own)].keys.is_unreported = false;
        }
        match self.run.request() {
            Request::Failover { .. } | Request::Replicate { .. } if world.has_roles_in_clusters => {
                world
                    .sites
                    .iter_mut()
                    .for_each(|it| it.is_pinned &= !it.is_up);
                return;
            }
            Request::Failover { to, method, .. } if *method != Method::WithoutLoss => {
                world.branch = index(*to);
            }
            Request::Replicate { .. } => {}
            _ => return,
        }
        for site in &mut world.sites {
            site.is_pinned &= !site.is_up || site.active != world.branch;
        }
    }

    fn decide(&mut self, world: &World, bug: Bug) -> Checked<Option<End>> {
        self.steps += 1;
        Rule::HasWayOut.require(self.steps < MAX_STEPS, "a command does not end")?;
        let observation = observe(world, self.person, self.run.request(), bug);
        let decision = match bug {
            Bug::BlankApproval => self.run.propose(&observation),
            _ => self.run.next(&observation),
        };
        let plan = match with_bug(decision, bug) {
            Ok(plan) => plan,
            Err(refusal) => return Ok(Some(End::Refused(refusal))),
        };
        let Some(&step) = plan.steps.first() else {
            return Ok(Some(End::Done));
        };
        let site = index(step.region);
        let skips_lock = matches!(
            self.run.request(),
            Request::Failover {
                method: Method::WithoutLock,
                ..
            }
        );
        let activates = match step.action {
            Action::Activate(_) => !skips_lock,
            Action::AwaitRestore => world.sites[site].delegated.is_some(),
            _ => false,
        };
        if activates {
            world.check_is_alone(self.person, site)?;
        }
        let guarded = needed_sites(world, step)
            .into_iter()
            .filter(|_| is_guarded(step.action));
        self.pending = Some(Box::new(Pending {
            step,
            loss: plan.loss,
            has_warned: plan
                .stakes
                .iter()
                .any(|it| matches!(it, Stake::StaysUnlocked(_))),
            abandons: matches!(step.action, Action::Begin(..))
                && world.sites[site].content.is_none(),
            was_deleted: world.sites[site].is_deleted,
            guards: guarded.map(|site| Guard::of(world, site)).collect(),
            time: world.now,
            seen: world.visible_histories(self.person),
            pinned_for: match step.action {
                Action::Pin(active) => world.sites[index(active)].content.map(|it| it.history),
                _ => None,
            },
        }));
        Ok(None)
    }

    pub(crate) fn take(&mut self, world: &mut World, parts: u8, bug: Bug) -> Checked<Option<End>> {
        let pending = self.pending.take().unwrap();
        let step = pending.step;
        let site = index(step.region);
        let is_late = matches!(step.action, Action::Commit(_)) && world.now != pending.time;
        let has_changed = pending
            .guards
            .iter()
            .any(|it| *it != Guard::of(world, it.site));
        if (is_late || has_changed) && !matches!(bug, Bug::NoGuards) {
            return Ok(None);
        }
        let is_linked = linked_site(step.action).is_none_or(|it| world.remote(site) == Some(it));
        let answers = |site: usize| world.sites[site].is_up;
        let is_reachable = match step.action {
            // Terraform has no plan for a site that somebody has created since.
            Action::Delete(_) => {
                pending.guards.iter().all(|guard| answers(guard.site))
                    && pending.was_deleted == world.sites[site].is_deleted
            }
            _ => answers(site) && is_linked,
        };
        let pins = is_reachable && matches!(step.action, Action::Pin(_));
        let is_expected =
            [self.pins[site], pending.pinned_for].contains(&world.sites[site].pinned_for);
        if pins && !is_expected && !matches!(bug, Bug::UnguardedPins) {
            return Ok(Some(End::Failed));
        }
        if is_reachable {
            self.check(world, &pending)?;
        }
        let person = self.person.id;
        let is_taken = is_reachable && world.take(step, person, pending.seen, parts).is_some();
        if pins {
            world.sites[site].pinned_for = pending.pinned_for;
            self.pins[site] = pending.pinned_for;
        }
        world.has_blind_restore |= matches!(self.run.request(), Request::Restore(_))
            && self.person.sites < world.sites.len();
        world.check_writers(bug)?;
        if !is_taken && !self.run.can_skip(step) {
            return Ok(Some(End::Failed));
        }
        world.sites[site].is_abandoned |= pending.abandons;
        self.run.record(step);
        Ok(None)
    }

    fn check(&self, world: &World, pending: &Pending) -> Checked {
        let site = index(pending.step.region);
        let is_restore = matches!(self.run.request(), Request::Restore(_));
        let check_loss = || world.check_loss(site, pending.seen, pending.loss, self.limit);
        match pending.step.action {
            Action::Copy(_) | Action::Restore(_) => {
                world.check_deletion(site, is_restore, self.shown[site])
            }
            Action::Delete(source) => {
                world.check_retirement(site, self.stakes.contains(&Stake::GivesUp(name(site))))?;
                source.map_or(Ok(()), |it| world.check_is_not_fed(index(it), site))
            }
            // A command that began after the last change of the role has seen that change.
            Action::Pin(_) if self.pins[site] != world.sites[site].pinned_for => {
                world.check_pin(site, pending.pinned_for)
            }
            Action::RemoveStandbys => match *self.run.request() {
                Request::Retire { region, .. } => {
                    world.check_cut_off(self.person, site, region, &self.stakes)
                }
                _ => Ok(()),
            },
            Action::Commit(Operation::Failover {
                is_switch: false, ..
            }) => check_loss(),
            // Unless it has warned of an unlocked region, the bound holds until the end.
            Action::Activate(_) if !is_restore && !pending.has_warned => check_loss(),
            _ => Ok(()),
        }
    }
}

/// Runs a command without interruption, in a current checkout.
pub fn run(world: &mut World, request: &Request, bug: Bug) -> Checked<End> {
    run_as(world, request, world.person(u8::MAX), bug)
}

pub(crate) fn run_as(
    world: &mut World,
    request: &Request,
    person: Person,
    bug: Bug,
) -> Checked<End> {
    let mut command = match Command::start(world, request, person, bug) {
        Ok(command) => command,
        Err(refusal) => return Ok(End::Refused(refusal)),
    };
    loop {
        if let Some(end) = command.advance(world, bug)? {
            return Ok(end);
        }
    }
}

/// Runs a command, and kills it before it takes this action.
pub fn kill_before(world: &mut World, request: &Request, action: Action) {
    let mut command = Command::start(world, request, world.person(u8::MAX), Bug::None).unwrap();
    while command.pending().is_none_or(|step| step.action != action) {
        assert_eq!(command.advance(world, Bug::None).unwrap(), None);
    }
    command.exit(world);
}
