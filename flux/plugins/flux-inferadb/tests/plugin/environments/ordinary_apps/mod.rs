//! Apps as people write them, on the first guide's production.

mod alerts;
mod egress;
mod findings;
mod manifests;
mod postgres;
mod pull_requests;
mod vault;
mod versions;
mod volumes;

use super::user::User;

const SHOP: &str =
    "create app shop --image ghcr.io/acme/shop:1.0.0 --port 8000 --user 1000 --host example.com";

/// Returns the first guide's production, with an app that has these further options.
fn shop(options: &str) -> User {
    let user = User::new();
    user.init_for_apps(
        "production",
        "digitalocean",
        "--components monitoring,canaries",
    );
    user.succeeds(&format!("{SHOP} {options}"));
    user
}
