//! Where each state is stored.

use crate::environment::Environment;
use crate::homes::Backend;
use crate::settings::Region;

const ACCOUNT: &str = "account";

/// Returns the backend of the account's root, if the environment has that root.
///
/// OpenTofu never encrypts this state: it has no secrets, and its root creates the keys.
pub fn account_backend(environment: &Environment) -> Option<Backend> {
    let region = environment.settings().first_state_region()?;
    backend(environment, region, ACCOUNT)
}

/// Returns where the account's state would be if its region were lost.
pub fn account_state_copies(environment: &Environment) -> Vec<Backend> {
    let settings = environment.settings();
    let regions = settings.regions_with_states().into_iter();
    regions
        .filter(|region| {
            settings
                .first_state_region()
                .is_some_and(|it| it != *region)
        })
        .filter_map(|region| backend(environment, region, ACCOUNT))
        .collect()
}

/// Returns the backend of a region's root. A region on Docker has a local state.
pub fn region_backend(environment: &Environment, region: &Region) -> Option<Backend> {
    // Drills have their own state keys. Otherwise, setting `drill: true` on a permanent region
    // would let the next drill destroy it.
    let kind = if region.drill { "drills" } else { "regions" };
    let folder = format!("{kind}/{}", region.name);
    Some(Backend {
        is_encrypted_by_opentofu: environment.settings().state_encryption,
        ..backend(environment, environment.home_region(region)?, &folder)?
    })
}

fn backend(environment: &Environment, region: &str, folder: &str) -> Option<Backend> {
    let home = environment.home()?;
    Some(Backend {
        home,
        bucket: format!("{}{region}", environment.state_bucket_prefix()?),
        key: format!("{folder}/{}", home.facts().state_file),
        region: region.to_owned(),
        account: environment.settings().home_account()?.to_owned(),
        is_encrypted_by_opentofu: false,
    })
}
