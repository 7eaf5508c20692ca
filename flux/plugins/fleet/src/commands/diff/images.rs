//! Finds container images whose tag or digest changes.

use std::collections::{BTreeMap, BTreeSet};

use super::changes::ImageChange;
use super::side::{Key, Side};
use crate::kubernetes::images::images_of;

/// Versions by image name.
type Images = BTreeMap<String, BTreeSet<String>>;

/// Returns images that exist on both sides in different versions.
pub(super) fn image_changes(
    before: &Side<'_>,
    after: &Side<'_>,
    is_shown: impl Fn(&Key) -> bool,
) -> Vec<ImageChange> {
    let old = images_in(before, &is_shown);
    let new = images_in(after, &is_shown);
    let join = |versions: &BTreeSet<String>| {
        versions
            .iter()
            .map(String::as_str)
            .collect::<Vec<_>>()
            .join(", ")
    };
    let in_both = old
        .iter()
        .filter_map(|(name, old)| Some((name, old, new.get(name)?)));
    in_both
        .filter(|(_, old, new)| old != new)
        .map(|(name, old, new)| ImageChange {
            name: name.clone(),
            old: join(old),
            new: join(new),
        })
        .collect()
}

fn images_in(side: &Side<'_>, is_shown: &impl Fn(&Key) -> bool) -> Images {
    let mut images = Images::new();
    let shown = side.objects.iter().filter(|(key, _)| is_shown(key));
    for image in shown.flat_map(|(_, applied)| images_of(applied.object)) {
        let (name, version) = split_image(image);
        let versions = images.entry(name.to_owned()).or_default();
        versions.insert(version.to_owned());
    }
    images
}

/// Splits `registry:5000/name:tag@digest` into the name and the version.
fn split_image(image: &str) -> (&str, &str) {
    let end = image.find('@').unwrap_or(image.len());
    let path = image[..end].rfind('/').map_or(0, |slash| slash + 1);
    let separator = image[path..end].find(':').map_or(end, |colon| path + colon);
    (
        &image[..separator],
        image[separator..].trim_start_matches([':', '@']),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_images_into_name_and_version() {
        for (image, name, version) in [
            ("nginx", "nginx", ""),
            ("nginx:1.2", "nginx", "1.2"),
            ("registry:5000/a/b", "registry:5000/a/b", ""),
            (
                "registry:5000/a/b:1@sha256:00",
                "registry:5000/a/b",
                "1@sha256:00",
            ),
            ("a/b@sha256:00", "a/b", "sha256:00"),
        ] {
            assert_eq!(split_image(image), (name, version), "{image}");
        }
    }
}
