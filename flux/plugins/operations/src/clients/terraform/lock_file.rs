//! The entry of our provider in `.terraform.lock.hcl`.

use inferadb_terminal::error::{Error, Result};
use semver::Version;

pub(super) const NAME: &str = ".terraform.lock.hcl";
const ADDRESS: &str = include_str!("../../../../../../provider/package/address").trim_ascii();
const REGISTRIES: [&str; 2] = ["registry.terraform.io", "registry.opentofu.org"];

/// Returns our provider's address as Terraform and OpenTofu write it. To an address without a host,
/// each adds its own registry.
pub(super) fn full_addresses() -> Vec<String> {
    match ADDRESS.matches('/').count() {
        1 => REGISTRIES.map(|host| format!("{host}/{ADDRESS}")).into(),
        _ => vec![ADDRESS.to_owned()],
    }
}

/// Returns the file without our provider, if that is locked to another version. Unlike
/// `init -upgrade`, this keeps the other providers locked.
pub(super) fn without_other_version(text: &str, version: &str) -> Result<Option<String>> {
    let split = |address: &String| text.split_once(&format!("provider \"{address}\""));
    let Some((before, rest)) = full_addresses().iter().find_map(split) else {
        return Ok(None);
    };
    let invalid = || {
        Error::new(format!("`{NAME}` has no valid version of `{ADDRESS}`"))
            .next("Restore the file from Git.")
    };
    let (entry, after) = rest.split_once('}').ok_or_else(invalid)?;
    let locked = entry
        .lines()
        .find_map(|line| line.trim().strip_prefix("version")?.split('"').nth(1))
        .ok_or_else(invalid)?;
    Version::parse(locked).map_err(|_| invalid())?;
    Ok((locked != version).then(|| format!("{before}{}", after.trim_start())))
}
