//! ConfigMaps and Secrets in `substituteFrom` that a Kustomization applies itself. They were
//! created by hand when the cluster was.

use std::sync::Arc;

use serde_json::Value;

use crate::builder::flux_version::UnsetVariables;
use crate::builder::post_build;
use crate::kubernetes::object::Object;
use crate::render::kustomization::{Document, Rendered};
use crate::render::variables::{self, ConfigStore, ExternalValues};

/// Objects that still change after this many rounds never settle, for example because they add to
/// their own variables.
const MAX_RECONCILIATIONS: usize = 5;

/// Returns the config of the cluster with these objects, or nothing if there are none.
pub(super) fn add(
    kustomization: &Object,
    rendered: &Rendered,
    config: &ConfigStore,
    unset: UnsetVariables,
    external: &ExternalValues,
) -> Option<ConfigStore> {
    let spec = &kustomization.0["spec"];
    let namespace = kustomization.namespace();
    let is_own = |object: &Object| {
        object.api_version() == "v1" && object.namespace() == namespace && {
            let mut missing = variables::references(spec)
                .filter(|one| config.data(one.kind, namespace, one.name).is_none());
            missing
                .any(|reference| reference.kind == object.kind() && reference.name == object.name())
        }
    };
    let copy = |document: &Document| Document {
        text: document.text.clone(),
        object: document.object.clone(),
    };
    let documents: Vec<Document> = rendered
        .documents
        .iter()
        .filter(|document| is_own(&document.object))
        .map(copy)
        .collect();
    // The first round uses these objects without substituting their own variables.
    let mut own: Vec<(Object, Option<Value>)> = documents
        .iter()
        .map(|document| (post_build::decrypted(document, spec), None))
        .collect();
    if own.is_empty() {
        return None;
    }
    let documents = Rendered {
        documents: Arc::new(documents),
        files: Vec::new(),
        remote: Vec::new(),
    };
    let with = |own: &[(Object, Option<Value>)]| {
        let mut config = config.clone();
        for (object, decoy) in own {
            config.add(object, decoy.as_ref());
        }
        config
    };
    for _ in 0..MAX_RECONCILIATIONS {
        let config = with(&own);
        let variables = || variables::collect(spec, namespace, &config, external);
        // The build of the Kustomization fails in the same way, and reports it.
        let Ok(applied) = post_build::process(&documents, spec, unset, variables) else {
            break;
        };
        let applied: Vec<(Object, Option<Value>)> =
            applied.objects.into_iter().zip(applied.decoys).collect();
        if applied == own {
            break;
        }
        own = applied;
    }
    Some(with(&own))
}
