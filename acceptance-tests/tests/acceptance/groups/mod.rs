//! Spot and autoscaling pools, whose nodes Auto Scaling groups launch.

mod failures;
mod lifecycle;
mod pools;
