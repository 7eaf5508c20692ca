//! An app that follows an image which none of its pods has.

use super::{App, Obstacle, items};

pub(super) fn obstacle<'c>(app: &App<'c, '_>) -> Option<Obstacle<'c>> {
    let provider = app.platform("ResourceSetInputProvider", &format!("version-{}", app.name))?;
    let image = provider["spec"]["defaultValues"]["image"].as_str()?;
    // Kustomize does not reach the pods of a chart.
    let own = app.workloads();
    let own = own.filter(|(it, ..)| it.applied_by().kind() == "Kustomization");
    let mut containers = own.flat_map(|(_, template, _)| {
        items(&template["spec"]["containers"]).chain(items(&template["spec"]["initContainers"]))
    });
    let is_followed = |name: &str| {
        let version = name.strip_prefix(image);
        version.is_some_and(|it| it.is_empty() || it.starts_with([':', '@']))
    };
    let is_used = containers.any(|it| it["image"].as_str().is_some_and(is_followed));
    let message = format!(
        "the app follows `{image}`, but no pod in its manifests has that image, so no tag would \
         arrive. Correct `apps.{}.follows.image`.",
        app.name
    );
    (!is_used).then(|| (app.layer, "spec.images".to_owned(), message))
}
