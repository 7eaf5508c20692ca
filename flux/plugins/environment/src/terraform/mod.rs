//! Generates the Terraform roots of an environment: one for its account, and one for each region.
//!
//! No root reads the state of another, so each works while the others' AWS regions are down
//! (docs/architecture-decisions/environments.md). Start with `region`.

mod account;
mod backend;
mod configs;
mod flux;
mod preparation;
mod providers;
mod region;
mod registries;
mod resources;
mod sources;

use std::collections::BTreeMap;

pub use self::backend::{account_backend, account_state_copies, region_backend};
pub use self::configs::{ResourceConfig, resource_configs};
pub use self::flux::{FLUX_ADDRESS, FLUX_FILE, FLUX_HEADER, flux_override};
pub use self::preparation::PREPARES;
pub use self::sources::{EXTENSIONS, configuration, source_folders};
use crate::environment::Environment;
use crate::hcl::Body;

/// The address of the cluster in the root of every region.
pub const CLUSTER_ADDRESS: &str = "module.cluster.inferadb_cluster.this";

/// The name and content of the override file for a repair. Without it, a plan of only the cluster
/// would also refresh the subnet routers, and so call IAM.
pub const REPAIR_OVERRIDE: (&str, &str) = (
    "repair_override.tf",
    "module \"cluster\" {\n  region_id = module.region.id\n}\n",
);

/// The file with the versions of a root's providers. A module can only have one ordinary block
/// `required_providers`, which is left to the user. Terraform merges an override file into it.
pub const PROVIDERS_FILE: &str = "providers_override.tf";

/// The file with which a user gives a region's root another backend.
pub const BACKEND_OVERRIDE: &str = "backend_override.tf";

/// Returns the files of all roots by path.
pub fn files(environment: &Environment) -> BTreeMap<String, String> {
    let (mut roots, mut files) = (Vec::new(), BTreeMap::new());
    if let Some((folder, root)) = environment.account_folder().zip(account::root(environment)) {
        roots.push((folder, root, account_backend(environment)));
    }
    for region in environment.regions() {
        let folder = environment.region_folder(region);
        let is_pending =
            environment.is_pending(&region.name) || environment.is_joining(&region.name);
        let guard = is_pending.then(|| preparation::guard(environment.name()));
        let blocks = flux::resource(environment, region).into_iter().chain(guard);
        if let Some(body) = blocks.reduce(|first, second| first.gap().append(second)) {
            files.insert(format!("{folder}/{FLUX_FILE}"), body.into_text());
        }
        roots.push((
            folder,
            region::root(environment, region),
            region_backend(environment, region),
        ));
    }
    for (folder, root, backend) in roots {
        files.insert(format!("{folder}/main.tf"), root.main.into_text());
        files.insert(
            format!("{folder}/{PROVIDERS_FILE}"),
            root.providers.into_text(),
        );
        // In its own file, because the first plan runs before the bucket exists.
        if let Some(backend) = backend {
            let terraform = Body::new().block("terraform", backend.home.api().backend(&backend));
            files.insert(format!("{folder}/backend.tf"), terraform.into_text());
        }
    }
    files
}
