//! Finds clusters in repositories with different layouts, and the root Kustomization that Flux
//! would use.

mod layouts;
mod roots;

/// Returns a Flux Kustomization of this repository. `more` is added to its spec.
fn flux(name: &str, path: &str, more: &str) -> String {
    format!(
        "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: {name}, namespace: flux-system}}\nspec:\n  interval: 1h\n  prune: true\n  path: {path}\n  sourceRef: {{kind: GitRepository, name: flux-system}}\n{more}"
    )
}

/// Returns the file that `flux bootstrap` writes for a path.
fn gotk_sync(path: &str) -> String {
    format!(
        "apiVersion: source.toolkit.fluxcd.io/v1\nkind: GitRepository\n\
         metadata: {{name: flux-system, namespace: flux-system}}\n\
         spec: {{interval: 1m, url: \"https://git.example.com/team/fleet\", ref: {{branch: main}}}}\n\
         ---\n{}",
        flux("flux-system", path, "")
    )
}

fn config_map(name: &str, data: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: default}}\n\
         data: {data}\n"
    )
}
