//! Names that users choose, and those of the resource types.

use clouds::ResourceKind;

/// Checks a name that becomes part of cloud resource names: a lower-case DNS label of at most `max`
/// characters.
pub(crate) fn check_dns_label(name: &str, max: usize) -> Result<(), String> {
    let is_valid = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if name.is_empty() {
        return Err(format!("The name is empty. Use 1 to {max} characters."));
    }
    if name.len() > max {
        return Err(format!(
            "`{name}` has {} characters. Use at most {max}.",
            name.chars().count()
        ));
    }
    if !name.chars().all(is_valid) || name.starts_with('-') || name.ends_with('-') {
        return Err(format!(
            "`{name}` is not a valid name. Use lower-case letters, digits and hyphens, and a \
             letter or digit at both ends."
        ));
    }
    Ok(())
}

/// Returns the Terraform resource type of a kind.
pub(crate) const fn resource_type(kind: ResourceKind) -> &'static str {
    match kind {
        ResourceKind::Region => "inferadb_region",
        ResourceKind::Cluster => "inferadb_cluster",
        ResourceKind::Backup => "inferadb_fdb_backup",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn region_aliases_are_valid_names() {
        for cloud in clouds::ProviderType::ALL {
            for (alias, _) in cloud.descriptor().region_aliases {
                assert_eq!(check_dns_label(alias, 8), Ok(()));
            }
        }
    }

    #[test]
    fn accepts_only_short_lower_case_labels() {
        for wrong in ["", "Nyc1", "nyc_1", "-nyc", "nyc-", "nyç1", &"n".repeat(25)] {
            assert!(check_dns_label(wrong, 24).is_err(), "{wrong}");
        }
        for right in ["nyc1", "1", "us-east-1", &"n".repeat(24)] {
            assert_eq!(check_dns_label(right, 24), Ok(()), "{right}");
        }
    }
}
