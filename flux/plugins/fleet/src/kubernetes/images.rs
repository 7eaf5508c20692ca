//! The container images of an object.

use serde_json::Value;

use super::object::Object;

/// Returns the images of all containers, wherever an object has a pod template.
pub(crate) fn images_of(object: &Object) -> Vec<&str> {
    let mut images = Vec::new();
    collect(&object.0, &mut images);
    images
}

fn collect<'v>(value: &'v Value, images: &mut Vec<&'v str>) {
    match value {
        Value::Object(map) => {
            for (key, item) in map {
                if matches!(
                    key.as_str(),
                    "containers" | "initContainers" | "ephemeralContainers"
                ) {
                    let containers = item.as_array().into_iter().flatten();
                    images.extend(containers.filter_map(|container| container["image"].as_str()));
                }
                collect(item, images);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, images)),
        _ => {}
    }
}
