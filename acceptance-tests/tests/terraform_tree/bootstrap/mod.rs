//! `flux inferadb init`, `bootstrap` and `destroy`, from the outside.
//!
//! A `fork` is a user's clone, with a sandbox as its AWS account and `hosting` as its Git server
//! and registry. In the tests of `live`, the Kubernetes API is that of `live_cluster`.

mod checks;
mod domain;
mod existing_flux;
mod fork;
mod hosting;
mod init;
mod live;
mod live_cluster;
mod session;
