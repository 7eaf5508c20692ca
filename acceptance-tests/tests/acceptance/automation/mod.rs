//! What reviewers and CI rely on: saved plans, limits and exit codes.

mod drift_checks;
mod rollout;
