//! Apps that run the newest tag of an image, without a commit: `docs/operate/releases.md`.
//!
//! `flux/optional/follower` writes the tag and its digest into a ConfigMap. The root Kustomization
//! substitutes them into `spec.images` of the app's Kustomization, and into nothing else. So a
//! `${VARIABLE}` in the app's own scripts stays as it is.

use inferadb_go_compat::yaml;
use serde_json::{Value as Json, json};

use super::kustomization::{Kustomization, Patches, Variables};
use crate::environment::Environment;
use crate::settings::{App, Follows, Region};

const PROMOTE: &str = include_str!("promote.sh.tmpl");

/// Returns the start of the app's two variables. No app's name has an underscore.
fn variable(app: &str) -> String {
    format!("APP_{}", app.replace('-', "_").to_uppercase())
}

/// Lets the Kustomizations `platform-NAME` and `app-NAME` follow an image.
pub(super) fn connect(
    name: &str,
    follows: &Follows,
    platform: &mut Kustomization,
    own: &mut Kustomization,
) {
    let mut filter = json!({ "limit": 1 });
    for (key, value) in [("semver", &follows.semver), ("includeTag", &follows.tags)] {
        if let Some(value) = value {
            // The layer substitutes variables, also in its patches.
            filter[key] = json!(value.replace('$', "$$"));
        }
    }
    let variable = variable(name);
    let values = json!({ "image": follows.image, "variable": variable });
    let patch = json!([
        { "op": "add", "path": "/spec/url", "value": format!("oci://{}", follows.image) },
        { "op": "add", "path": "/spec/filter", "value": filter },
        { "op": "add", "path": "/spec/defaultValues", "value": values },
    ]);
    let target = json!({ "kind": "ResourceSetInputProvider" });
    let patch = json!({ "target": target, "patch": yaml::emit(&patch) });
    let patches = Patches::new("The key `follows`", [patch]);
    platform.patches.push(patches);

    // Until there is a tag, the name matches no image, so the version in Git runs. That also holds
    // before flux-operator has told the root to substitute.
    let images = json!([{
        "name": format!("${{{variable}_IMAGE:=none}}"),
        "newTag": format!("${{{variable}_TAG:=none}}"),
    }]);
    own.spec.push(("images", images));
    own.variables.get_or_insert(Variables::Tag);
}

/// Returns the entries of the root's `substituteFrom` that have the tags.
pub(super) fn sources(environment: &Environment, region: &Region) -> Vec<Json> {
    let apps = environment.settings().apps_in(region);
    let source = |(name, _)| json!({ "kind": "ConfigMap", "name": format!("version-{name}"), "optional": true });
    let followers = apps.filter(|(_, app): &(_, &App)| app.follows.is_some());
    followers.map(source).collect()
}

/// Returns the path and the text of the script that promotes a version, if an app follows an image.
pub(crate) fn promotion_script(environment: &Environment) -> Option<(String, String)> {
    let name = environment.name();
    let case = |(app, entry): (&String, &App)| {
        let image = &entry.follows.as_ref()?.image;
        Some(format!("  {app}) image={image} ;;\n"))
    };
    let apps = &environment.settings().apps;
    let cases: String = apps.iter().filter_map(case).collect();
    let text = PROMOTE.replace("@ENVIRONMENT@", name);
    let text = text.replace("@CASES@\n", &cases);
    (!cases.is_empty()).then(|| (format!("scripts/promote-from-{name}.sh"), text))
}
