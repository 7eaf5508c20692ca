//! The entry of our provider in `.terraform.lock.hcl`.

use std::cmp::Ordering;

use inferadb_terminal::error::{Error, Result};
use semver::Version;

pub(crate) const NAME: &str = ".terraform.lock.hcl";
pub(super) const ADDRESS: &str =
    include_str!("../../../../../../provider/package/address").trim_ascii();
pub(super) const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Returns the file without our provider, if that is locked to an earlier version. Unlike
/// `init -upgrade`, this keeps the other providers locked.
pub(crate) fn without_earlier_version(text: &str) -> Result<Option<String>> {
    let Some((before, rest)) = text.split_once(&format!("provider \"{ADDRESS}\"")) else {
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
    let parse = |version| Version::parse(version).map_err(|_| invalid());
    match parse(locked)?.cmp(&parse(VERSION)?) {
        Ordering::Equal => Ok(None),
        Ordering::Less => Ok(Some(format!("{before}{}", after.trim_start()))),
        // The older provider would undo what the newer one has applied.
        Ordering::Greater => Err(Error::new(format!(
            "`{NAME}` names version {locked} of the provider, but {VERSION} is installed"
        ))
        .next(format!(
            "Run `make install` in a checkout of {locked}. To downgrade instead, delete the entry of `{ADDRESS}` from the file."
        ))),
    }
}
