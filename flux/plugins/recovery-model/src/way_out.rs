//! A person who does what the messages say.

use inferadb_recovery::{Action, Advice, Method, Request, way_home};

use crate::actions::inner_points;
use crate::bug::Bug;
use crate::command::{Command, End, run, run_as};
use crate::event::Event;
use crate::properties::{Checked, Rule, Violation};
use crate::world::{Person, World, index, name};

const MAX_COMMANDS: usize = 10;

/// Follows the advice, beginning with `first`. If a command succeeds and no region serves yet, the
/// person asks for a failover to `goal`.
pub(crate) fn follow(
    mut world: World,
    first: &Request,
    mut person: Person,
    goal: usize,
    bug: Bug,
) -> Checked {
    let mut request = first.clone();
    let mut log = Vec::new();
    let explain = |violation: Violation, log: &[(Request, Option<End>)]| {
        let lines = log
            .iter()
            .map(|(request, end)| format!("\n  then {request:?}: {end:?}"));
        Violation {
            detail: violation.detail + &lines.collect::<String>(),
            ..violation
        }
    };
    for _ in 0..MAX_COMMANDS {
        log.push((request.clone(), None));
        let end = run_as(&mut world, &request, person, bug).map_err(|it| explain(it, &log))?;
        match &end {
            End::Done if !world.writers().is_empty() => return Ok(()),
            End::Done => {
                if matches!(request, Request::Failover { .. }) {
                    world.restart_gates();
                }
                request = Request::failover(name(goal), Method::Best);
            }
            End::Failed => {
                world.is_cut = false;
                for site in &mut world.sites {
                    site.is_bucket_broken = false;
                }
            }
            End::Refused(refusal) => match &refusal.advice {
                Advice::Run(advised) => request = advised.clone(),
                Advice::ResumeRestore(region) => request = Request::Restore(*region),
                Advice::Repair(region) if world.sites[index(*region)].is_deleted => {
                    request = world.creation(index(*region));
                }
                Advice::Pull => person = world.person(person.id),
                Advice::FailOverFirst => request = Request::failover(name(goal), Method::Best),
                Advice::Repair(region) => world.sites[index(*region)].is_up = true,
                Advice::Choose(regions) => request = Request::replicate(regions[0]),
                Advice::Review | Advice::TakeOver | Advice::AcceptLoss | Advice::ByHand => {}
            },
        }
        log.last_mut().unwrap().1 = Some(end);
    }
    Err(explain(
        Rule::HasWayOut.broken("the advice leads to no serving region"),
        &log,
    ))
}

/// Kills a command before each step until its irreversible one, and checks that `--abort` then
/// brings back the only writer, with all its commits.
pub(crate) fn check_abort(start: &World, request: &Request, bug: Bug) -> Checked {
    let abort = match request {
        Request::Failover { to, .. } => Request::AbortFailover(*to),
        Request::Replicate { standby, .. } => Request::AbortReplicate(*standby),
        Request::Restore(region) => Request::AbortRestore(*region),
        _ => return Ok(()),
    };
    let &[writer] = start.writers().as_slice() else {
        return Ok(());
    };
    let content = start.sites[writer].content;
    let history = content.map(|it| it.history);
    // A writer with old or unrelated data rightly stays locked.
    let is_in_order = start.sites.iter().all(|site| {
        site.is_up
            && !site.is_busy()
            && !site.keys.is_fenced()
            && site.content.map(|it| it.history) == history
    });
    let Some(mut command) = Command::start(start, request, start.person(0), bug)
        .ok()
        .filter(|_| is_in_order)
    else {
        return Ok(());
    };
    let mut world = start.clone();
    while command.advance(&mut world, bug)?.is_none() {
        let Some(step) = command.pending() else {
            continue;
        };
        let mut aborted = world.clone();
        run(&mut aborted, &abort, bug)?;
        let is_as_before = aborted.writers() == [writer]
            && aborted.sites[writer].content == content
            && aborted.sites.iter().all(|site| !site.is_busy());
        if !is_as_before {
            return Err(
                Rule::HasWayOut.broken(&format!("{request:?} cannot be cancelled before {step:?}"))
            );
        }
        if matches!(
            step.action,
            Action::Commit(_) | Action::Copy(_) | Action::Restore(_)
        ) {
            break;
        }
    }
    Ok(())
}

/// Kills a drill at every point, up to `kills` times. Its clean-up must bring all commits home, and
/// must not delete a silent region that somebody has promoted meanwhile.
/// Returns the number of drills.
pub fn check_drill(kills: u8) -> Checked<usize> {
    let away = name(1);
    let script = [
        Request::replicate(away),
        Request::failover(away, Method::WithoutLoss),
    ];
    drill(World::new(2), &script, kills)
}

fn drill(mut world: World, script: &[Request], kills: u8) -> Checked<usize> {
    let rule = Rule::HasWayOut;
    let refused = |refusal| rule.broken(&format!("a drill is refused: {refusal:?}"));
    let mut count = 1;
    for number in 0..MAX_COMMANDS {
        world.pass_time();
        let end = Request::EndDrill(name(0));
        let seen = world.observe(world.person(0), &end);
        let next = match script.get(number) {
            Some(request) => Some(request.clone()),
            None => way_home(&seen, name(0), name(1)).map_err(refused)?,
        };
        let request = next.clone().unwrap_or(end);
        let mut command =
            Command::start(&world, &request, world.person(0), Bug::None).map_err(refused)?;
        while command.advance(&mut world, Bug::None)?.is_none() {
            let Some(step) = command.pending().filter(|_| kills > 0) else {
                continue;
            };
            for parts in 1..=inner_points(step.action) + 1 {
                let mut killed = world.clone();
                command.clone().take(&mut killed, parts, Bug::None)?;
                command.exit(&mut killed);
                promote_behind_home(killed.clone())?;
                count += drill(killed, &[], kills - 1)?;
            }
        }
        if next.is_none() {
            let written = world.histories.iter().fold(0, |all, it| all | it.writes);
            let home = &world.sites[0];
            Rule::BoundsLoss.require(
                home.content.is_some_and(|it| it.writes == written),
                "a drill loses commits",
            )?;
            rule.require(
                world.writers() == [0] && home.keys.feeds.is_empty(),
                "a drill leaves something behind",
            )?;
            return Ok(count);
        }
    }
    Err(rule.broken("a drill does not end"))
}

/// The drill's region takes over during an outage of its home. Then the outage moves to it.
fn promote_behind_home(mut world: World) -> Checked {
    world.happen(Event::Outage(0), Bug::None);
    let promotion = Request::failover(name(1), Method::Promotion);
    if run(&mut world, &promotion, Bug::None)? != End::Done {
        return Ok(());
    }
    for event in [Event::Outage(1), Event::Return(0)] {
        world.happen(event, Bug::None);
    }
    let end = run(&mut world, &Request::EndDrill(name(0)), Bug::None)?;
    Rule::BoundsLoss.require(end != End::Done, "a drill deletes the newest data")
}
