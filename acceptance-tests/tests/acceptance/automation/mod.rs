//! What reviewers and CI rely on: saved plans, limits and exit codes.

mod drift_checks;
mod gate;
mod read_only_plans;
mod rollout;
