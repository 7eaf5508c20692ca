//! Applies that fail, are stopped or are killed.

mod cloud_errors;
mod interrupts;
mod kills;
