//! ConfigMaps and Secrets that copy their data from another one in the cluster.

use serde_json::{Map, Value, json};

use crate::kubernetes::object::Object;
use crate::render::variables::ConfigStore;
use crate::secrets::decoys;

const COPY_FROM: &str = "fluxcd.controlplane.io/copyFrom";

/// Returns the namespace and name of the object whose data a ConfigMap or Secret copies.
pub(crate) fn copy_source(object: &Object) -> Option<(&str, &str)> {
    let is_config = object.api_version() == "v1" && matches!(object.kind(), "ConfigMap" | "Secret");
    object
        .annotation(COPY_FROM)
        .filter(|_| is_config)?
        .split_once('/')
}

/// Adds the copied data to an object. Data that exists only in the cluster is missing.
pub(super) fn copy_data(
    mut object: Object,
    decoy: Option<Value>,
    config: &ConfigStore,
) -> (Object, Option<Value>) {
    let data = copy_source(&object)
        .and_then(|(namespace, name)| config.data(object.kind(), namespace, name));
    let Some(data) = data else {
        return (object, decoy);
    };
    let field = if object.kind() == "Secret" {
        "stringData"
    } else {
        "data"
    };
    let to_json = |value: &dyn Fn(&crate::render::variables::Variable) -> String| {
        data.iter()
            .map(|(key, variable)| (key.clone(), json!(value(variable))))
            .collect::<Map<String, Value>>()
    };
    let mut decoy = decoy;
    if data.values().any(|variable| variable.secret) {
        let decoy = decoy.get_or_insert_with(|| object.0.clone());
        if let Some(map) = decoy.as_object_mut() {
            let decoyed = |variable: &crate::render::variables::Variable| {
                if variable.secret {
                    decoys::for_text(&variable.value)
                } else {
                    variable.value.clone()
                }
            };
            map.insert(field.to_owned(), Value::Object(to_json(&decoyed)));
        }
    }
    if let Some(map) = object.0.as_object_mut() {
        map.insert(
            field.to_owned(),
            Value::Object(to_json(&|variable| variable.value.clone())),
        );
    }
    (object, decoy)
}
