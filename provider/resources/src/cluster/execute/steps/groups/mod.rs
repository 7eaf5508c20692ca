//! Steps for spot and autoscaling pools. The cloud launches and interrupts their nodes at any time,
//! so each step watches the groups until it is complete. Start with `apply`.

pub(crate) mod apply;
mod ingress;
mod pool;
mod revert;
mod roll;
mod wait;
