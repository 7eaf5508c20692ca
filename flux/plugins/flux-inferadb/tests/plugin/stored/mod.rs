//! Today's plugin on the repositories that earlier releases have written, in
//! `acceptance-tests/stored/format-N/repositories`.
//!
//! `upgrades` is the test of every frozen repository, and `formats` has the single rules of a change
//! of format. `freeze` writes the repositories of a new format. `checkout` runs the plugin,
//! `description` says what a repository deploys, and `terraform` reads its roots.

mod archive;
mod checkout;
mod description;
mod formats;
mod freeze;
mod terraform;
mod upgrades;
