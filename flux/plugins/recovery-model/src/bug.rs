//! Bugs that tests plant, to show that each property can fail.

use inferadb_recovery::{Observation, Plan, Refusal};

use crate::world::World;

#[derive(Clone, Copy)]
pub enum Bug {
    None,
    /// The rules see something else.
    Observation(fn(&World, &mut Observation)),
    /// They decide something else.
    Decision(fn(&mut Result<Plan, Refusal>)),
    /// Transactions check nothing.
    NoGuards,
    /// A change of a role does not check for a later one.
    UnguardedPins,
    /// Any answer approves the current plan.
    BlankApproval,
    /// The region that answers the public name wins.
    GateIgnoresEpochs,
    /// The gate of a new database forgets that other data has served.
    GateForgets,
}
