//! The regions that can share a bucket (Cloud Storage docs, "Configurable dual-regions").

const LOCATIONS: &[(&str, &[&str])] = &[
    ("ASIA", &["asia-east1", "asia-southeast1"]),
    ("AU", &["australia-southeast1", "australia-southeast2"]),
    (
        "CA",
        &["northamerica-northeast1", "northamerica-northeast2"],
    ),
    (
        "EU",
        &[
            "europe-central2",
            "europe-north1",
            "europe-southwest1",
            "europe-west1",
            "europe-west3",
            "europe-west4",
            "europe-west8",
            "europe-west9",
        ],
    ),
    ("DE", &["europe-west3", "europe-west10"]),
    ("IN", &["asia-south1", "asia-south2"]),
    (
        "US",
        &[
            "us-central1",
            "us-east1",
            "us-east4",
            "us-east5",
            "us-south1",
            "us-west1",
            "us-west2",
            "us-west3",
            "us-west4",
        ],
    ),
];

/// Returns the regions that can be the second one of a bucket in `region`.
pub fn second_regions(region: &str) -> Vec<&'static str> {
    LOCATIONS
        .iter()
        .filter(|(_, regions)| regions.contains(&region))
        .flat_map(|(_, regions)| regions.iter().copied())
        .filter(|other| *other != region)
        .collect()
}

/// Returns the location of a bucket in these two regions, such as `US`.
///
/// # Errors
///
/// If they cannot share a bucket.
pub fn dual_region(first: &str, second: &str) -> Result<&'static str, String> {
    let location = LOCATIONS.iter().find(|(_, regions)| {
        first != second && regions.contains(&first) && regions.contains(&second)
    });
    location.map(|(name, _)| *name).ok_or_else(|| {
        let others = second_regions(first);
        if others.is_empty() {
            format!("A bucket in `{first}` cannot have a second region.")
        } else {
            format!(
                "`{first}` and `{second}` cannot share a bucket. Use one of `{}`.",
                others.join("`, `")
            )
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_different_regions_of_one_location_share_a_bucket() {
        assert_eq!(dual_region("us-east4", "us-west1"), Ok("US"));
        assert_eq!(dual_region("europe-west3", "europe-west10"), Ok("DE"));
        for (first, second, advice) in [
            ("us-east4", "us-east4", "`us-east1`, `us-east5`"),
            ("asia-east1", "us-west1", "one of `asia-southeast1`."),
            ("europe-west2", "europe-west1", "cannot have a second"),
        ] {
            let problem = dual_region(first, second).unwrap_err();
            assert!(problem.contains(advice), "{problem}");
        }
    }
}
