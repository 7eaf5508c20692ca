//! Validators of single attributes. Terraform runs them in every plan, once the value is known.

use crate::ids::RegionId;

type Validation = Result<(), String>;

/// Maximum number of days. S3 allows more, but then it is probably a typo.
const MAX_DAYS: i64 = 3650;

/// Values of `lock_mode`.
pub(super) const GOVERNANCE: &str = "governance";
pub(super) const COMPLIANCE: &str = "compliance";

/// Prefixes and suffixes of bucket names that S3 reserves (S3 user guide, "General purpose bucket
/// naming rules"). It also reserves `.mrap`, which contains a dot.
const RESERVED_PREFIXES: &[&str] = &["xn--", "sthree-", "amzn-s3-demo-"];
const RESERVED_SUFFIXES: &[&str] = &["-s3alias", "--ol-s3", "--x-s3", "--table-s3", "-an"];

/// Whether the cloud can have the bucket depends on the region, so the plan checks that.
pub(super) fn cloud_region(text: &str) -> Validation {
    crate::ids::cloud_region(text).map(drop)
}

/// Checks S3's rules for the names of general purpose buckets. Refuses dots, which do not work with
/// TLS.
pub(super) fn bucket(name: &str) -> Validation {
    let length = name.chars().count();
    if !(3..=63).contains(&length) {
        return Err(format!(
            "`{name}` has {length} characters, but a bucket name must have 3 to 63."
        ));
    }
    if name.contains('.') {
        return Err(format!(
            "`{name}` contains a dot, which does not work with TLS. Use hyphens."
        ));
    }
    let is_valid = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if !name.chars().all(is_valid) || name.starts_with('-') || name.ends_with('-') {
        return Err(format!(
            "`{name}` is not a valid name. Use lower-case letters, digits and hyphens, and a \
             letter or digit at both ends."
        ));
    }
    if let Some(prefix) = RESERVED_PREFIXES
        .iter()
        .find(|prefix| name.starts_with(**prefix))
    {
        return Err(format!(
            "`{name}` starts with `{prefix}`, which is reserved. Choose another name."
        ));
    }
    if let Some(suffix) = RESERVED_SUFFIXES
        .iter()
        .find(|suffix| name.ends_with(**suffix))
    {
        return Err(format!(
            "`{name}` ends with `{suffix}`, which is reserved. Choose another name."
        ));
    }
    Ok(())
}

pub(super) fn lock_mode(mode: &str) -> Validation {
    if [GOVERNANCE, COMPLIANCE].contains(&mode) {
        Ok(())
    } else {
        Err(format!(
            "Use `{GOVERNANCE}` or `{COMPLIANCE}`, not `{mode}`."
        ))
    }
}

pub(super) fn account_id(id: &str) -> Validation {
    if id.len() == 12 && id.bytes().all(|byte| byte.is_ascii_digit()) {
        Ok(())
    } else {
        Err(format!("Use the 12 digits of an AWS account, not `{id}`."))
    }
}

pub(super) fn region_id(id: &str) -> Validation {
    id.parse::<RegionId>()
        .map(drop)
        .map_err(|error| error.to_string())
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "the derive passes attributes by reference"
)]
pub(super) fn days(days: &i64) -> Validation {
    if (1..=MAX_DAYS).contains(days) {
        Ok(())
    } else {
        Err(format!("Use 1 to {MAX_DAYS} days, not {days}."))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_bucket_names_that_s3_refuses() {
        for right in ["inferadb-prod-fdb-backup", "abc", "1a1", &"b".repeat(63)] {
            assert_eq!(bucket(right), Ok(()), "{right}");
        }
        for wrong in [
            "",
            "ab",
            &"b".repeat(64),
            "Prod",
            "a_b",
            "-ab",
            "ab-",
            "xn--abc",
            "abc-s3alias",
            "abc--ol-s3",
            "sthree-abc",
            "backup-an",
        ] {
            assert!(bucket(wrong).is_err(), "{wrong}");
        }
        insta::assert_snapshot!(bucket("inferadb.backup").unwrap_err(), @"`inferadb.backup` contains a dot, which does not work with TLS. Use hyphens.");
    }

    #[test]
    fn refuses_less_than_one_day() {
        assert_eq!(days(&1), Ok(()));
        assert_eq!(days(&0).unwrap_err(), "Use 1 to 3650 days, not 0.");
        assert!(days(&3651).is_err());
    }
}
