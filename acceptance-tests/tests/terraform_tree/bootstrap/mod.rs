//! A user's journey, from an empty folder: `init`, `bootstrap`, `plan`, `apply`, `upgrade` and
//! `destroy`, with the commands of the guides and runbooks.
//!
//! A `laptop` has a sandbox as its AWS account, and `hosting` as its Git server and registry, from
//! which it installs the `product`. In `live`, `change`, `leaving`, `ordered_changes`,
//! `own_app` and `upgrade`, the Kubernetes API is that of `live_cluster`. No test depends on another.
//! With `KEEP=1`, one that fails keeps everything running, and prints how to enter its laptop.

mod app_data;
mod ceph;
mod change;
mod checks;
mod digitalocean;
mod domain;
mod existing_flux;
mod google;
mod guide;
mod hosting;
mod init;
mod laptop;
mod leaving;
mod live;
mod live_cluster;
mod lost_region;
mod ordered_changes;
mod outage;
mod own_app;
mod own_terraform;
mod product;
mod real_dns;
mod resolver;
mod runbooks;
mod running;
mod session;
mod two_regions;
mod upgrade;
