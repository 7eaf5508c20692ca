//! What the pods of a region decide by themselves, without a command.
//!
//! `heartbeat` decides whether a database serves, `gate` whether its region does, and `link` which
//! replication may run. `pool` decides which nodes the provider may delete, and `tie` whether it may
//! delete the region. The agent observes and acts. The model checker and the simulated databases of
//! the tests call the same functions.

mod gate;
mod heartbeat;
mod keys;
mod link;
mod pool;
mod tie;

pub use gate::{Gate, Peer, Public, Reason, Sight, Verdict};
pub use heartbeat::{Availability, Beat, Pulse, restored_stamp};
pub use keys::{Activity, Keys};
pub use link::{Echo, Link, Side};
pub use pool::{Class, Decision, Obstacle, Place, Pool, ProcessGroup, Removal};
pub use tie::Tie;
