//! What the providers of earlier releases have stored must open in today's.
//!
//! `freeze` lets the provider of a release create a `deployment` on each kind of cloud, and writes
//! its state and its `records` into `acceptance-tests/stored/FORMAT`. The other tests run only
//! today's provider on all those folders:
//!
//! | module | shows that today's provider |
//! | --- | --- |
//! | `states` | plans no change for a frozen state |
//! | `names` | gives its objects, tags and files the frozen names |
//! | `decoding` | finds frozen records in a cloud, and loses nothing of them |
//!
//! `reviewed` has the differences that are intended. `inferadb_flux` needs a real API server, so
//! its tests are in `flux::stored`.

mod decoding;
mod deployment;
mod freeze;
mod names;
mod records;
mod reviewed;
mod state_files;
mod states;
