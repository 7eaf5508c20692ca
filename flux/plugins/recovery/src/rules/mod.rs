//! The rules of each command. A rule plans from what it observes, so the next run finishes a run
//! that was killed.
//!
//! `docs/operate/fencing.md` defines the terms. In the examples, nyc1 starts as the active region,
//! with the epoch `1.nyc1`, and sfo1 and lon1 are its standbys. A *silent* region is one whose
//! database does not answer. Start with `failover`. `context` has the checks that the commands
//! share.

mod abort;
mod context;
mod drill;
mod failover;
mod lifecycle;
mod loss;
#[cfg(test)]
mod region_tests;
mod replicate;
mod restore;

use crate::observation::Observation;
use crate::plan::{Plan, Step};
use crate::refusal::Refusal;
use crate::request::Request;
use context::Context;
pub use drill::way_home;
pub use loss::COMMIT_WINDOW;

pub(crate) fn decide(
    request: &Request,
    seen: &Observation,
    taken: &[Step],
) -> Result<Plan, Refusal> {
    let mut context = Context::new(seen, taken);
    context.check_knows_regions()?;
    match request {
        Request::Failover {
            to,
            method,
            discard,
        } => failover::plan(&mut context, *to, *method, discard),
        Request::Replicate { standby, rebuilds } => {
            replicate::plan(&mut context, *standby, *rebuilds)
        }
        Request::Restore(region) => restore::plan(&mut context, *region),
        Request::AbortFailover(region) => abort::failover(&mut context, *region),
        Request::AbortReplicate(region) => abort::replicate(&mut context, *region),
        Request::AbortRestore(region) => abort::restore(&mut context, *region),
        Request::EndDrill(region) => drill::end(&mut context, *region),
        Request::Retire { region, is_lost } => lifecycle::retire(&mut context, *region, *is_lost),
        Request::Create { region, is_active } => lifecycle::create(&context, *region, *is_active),
    }?;
    Ok(context.plan)
}
