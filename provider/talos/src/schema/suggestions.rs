//! "Did you mean" suggestions for misspelled names.

/// Returns the candidate that is most similar to `name`, if one is similar enough.
pub(crate) fn closest_match<'c>(
    name: &str,
    candidates: impl Iterator<Item = &'c str>,
) -> Option<&'c str> {
    let name_lowercase = name.to_ascii_lowercase();
    candidates
        .map(|candidate| {
            (
                strsim::osa_distance(&name_lowercase, &candidate.to_ascii_lowercase()),
                candidate,
            )
        })
        .filter(|(distance, candidate)| *distance <= 1 + name.len().max(candidate.len()) / 4)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggests_similar_names_only() {
        let known = ["kubelet", "network", "install", "nodeLabels", "sysctls"];
        let find = |name| closest_match(name, known.iter().copied());
        assert_eq!(find("kublet"), Some("kubelet"));
        assert_eq!(find("nodelabels"), Some("nodeLabels"));
        assert_eq!(find("sysctl"), Some("sysctls"));
        assert_eq!(find("isntall"), Some("install"));
        assert_eq!(find("zzz"), None);
    }
}
