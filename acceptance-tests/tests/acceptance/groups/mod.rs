//! Spot and autoscaling pools, whose nodes Auto Scaling groups launch.

mod failures;
mod handover;
mod lifecycle;
pub(crate) mod pools;
